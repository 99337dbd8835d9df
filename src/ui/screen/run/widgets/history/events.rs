//! The cluster's history in words, with one line for each event.

use ratatui::text::{Line, Span};

use crate::{
    base::{units::TimeStyle, words::number},
    logic::run_view::{
        cluster::{ClusterHealth, MemberState},
        history::{History, Transition},
    },
    ui::screen::{
        frame::{Context, names},
        kit::{Theme, text},
        run::widgets::picture,
    },
};

/// The width of the time column: `12:04:31` and two spaces.
const TIME_WIDTH: usize = 10;
/// The width of the longest event that cannot be shortened.
const MIN_EVENT_WIDTH: usize = 26;
/// The least room for the words after a name.
const VERB_WIDTH: usize = " is a learner".len();

/// The first moment with all members up, if no fault came before it. One line replaces the steps
/// that led there.
#[derive(Clone, Copy)]
struct Opening {
    ms: u64,
    members: usize,
    /// The run has seen the members start.
    is_start: bool,
}

#[derive(Clone, Copy)]
enum Event<'a> {
    Opening(Opening),
    Member(&'a str, MemberState),
    Leader { name: &'a str, term: Option<u64>, is_new: bool },
    Health(ClusterHealth),
    TestWrite,
}

/// All events, the oldest first. Narrow lines leave out the times.
pub(crate) fn lines(cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let mut events = events(&cx.run.history);
    for &ms in cx.run.history.test_writes_ms() {
        events
            .insert(events.partition_point(|(earlier, _)| *earlier <= ms), (ms, Event::TestWrite));
    }

    let line = |(ms, event): (u64, Event<'_>)| match cx.run.history.timestamp(ms) {
        Some(time) if width >= TIME_WIDTH + MIN_EVENT_WIDTH => {
            let time = cx.local_time(time, TimeStyle::Second);
            theme.labeled(&time, TIME_WIDTH, event.describe(cx, theme, width - TIME_WIDTH))
        }
        _ => event.describe(cx, theme, width),
    };
    events.into_iter().map(line).collect()
}

/// Each event, after its time on the history's clock.
fn events(history: &History) -> Vec<(u64, Event<'_>)> {
    let opening = Opening::of(history);
    let opening_ms = opening.map(|opening| opening.ms);
    let mut events = Vec::from_iter(opening.map(|opening| (opening.ms, Event::Opening(opening))));

    // The first leader of a cluster that was already running may have led for months.
    let mut is_new = opening.is_some_and(|opening| opening.is_start);
    for (ms, transition) in history.transitions() {
        match transition {
            Transition::Leader(name) => {
                let mut moments = history.moments().iter();
                let moment = moments.find(|at| at.ms == ms && at.leader.as_deref() == Some(name));
                let term = moment.and_then(|moment| moment.term);
                events
                    .push((ms.max(opening_ms.unwrap_or(ms)), Event::Leader { name, term, is_new }));
                is_new = true;
            }
            _ if Some(ms) <= opening_ms => {}
            Transition::Member(name, state) => events.push((ms, Event::Member(name, state))),
            Transition::Health(health) => events.push((ms, Event::Health(health))),
        }
    }
    events
}

impl Opening {
    fn of(history: &History) -> Option<Self> {
        let mut is_start = false;
        for moment in history.moments() {
            match moment.health {
                ClusterHealth::Healthy => {
                    let states = moment.members.iter().map(|(_, state)| *state);
                    let members = states.filter(|state| *state != MemberState::Outside).count();
                    return Some(Self { ms: moment.ms, members, is_start });
                }
                ClusterHealth::Forming | ClusterHealth::NotStarted => is_start = true,
                ClusterHealth::Unknown => {}
                ClusterHealth::Degraded | ClusterHealth::NoQuorum | ClusterHealth::NoWrites => {
                    break;
                }
            }
        }
        None
    }

    fn describe(self) -> String {
        let (subject, state) = match self.members {
            1 => ("the member".to_owned(), "is up"),
            2 => ("both members".to_owned(), "are up"),
            count => (format!("all {} members", number(count)), "are up"),
        };
        format!("{subject} {}", if self.is_start { "started" } else { state })
    }
}

impl Event<'_> {
    fn describe(self, cx: &Context, theme: &Theme, width: usize) -> Line<'static> {
        match self {
            Self::Opening(opening) => opening.describe().into(),
            Self::Member(name, state) => {
                let (_, style) = picture::state_look(state, theme);
                let words = describe_state(state);
                let name =
                    names::of_node(cx, name, width.saturating_sub(VERB_WIDTH.max(words.len() + 1)));
                vec![Span::styled(name, style), " ".into(), words.into()].into()
            }
            Self::Leader { name, term, is_new } => {
                let name = names::of_node(cx, name, width.saturating_sub(VERB_WIDTH));
                let verb = if is_new { "was elected leader" } else { "is the leader" };
                let term = term.map_or_default(|term| format!(", in term {term}"));
                let words = format!(" {verb}{term}");
                let fits = text::width(&name) + words.len() <= width;
                let words = if fits { words } else { " leads".to_owned() };
                vec![Span::styled(name, theme.leader), words.into()].into()
            }
            Self::Health(health) => {
                Span::styled(describe_health(health), theme.health(health)).into()
            }
            Self::TestWrite => Span::styled("writes work", theme.good).into(),
        }
    }
}

fn describe_state(state: MemberState) -> &'static str {
    match state {
        MemberState::Unknown | MemberState::NotStarted => state.label(),
        MemberState::Starting => "is starting",
        MemberState::Waiting => "is waiting",
        MemberState::Electing => "is electing",
        MemberState::Up => "is up",
        MemberState::Learner => "is a learner",
        MemberState::Down => "is down",
        MemberState::NoAnswer => "does not answer",
        MemberState::Outside => "has left",
    }
}

fn describe_health(health: ClusterHealth) -> &'static str {
    match health {
        ClusterHealth::Unknown => "the state is unknown",
        ClusterHealth::NotStarted => "no member is running",
        ClusterHealth::Forming => "the cluster is starting",
        ClusterHealth::Healthy => "all members are up",
        ClusterHealth::Degraded => "the cluster is degraded",
        ClusterHealth::NoQuorum => "no quorum: writes fail",
        ClusterHealth::NoWrites => "writes fail",
    }
}
