//! A script's `screen` statements: someone who repairs a cluster without leaving the wizard.

use std::fs;

use super::{
    script::{Place, Shell},
    workplace::Workplace,
};
use crate::{
    shared::{command_rows::selected_step, session::Session},
    support::{
        lab::program,
        screen::{DOWN, ENTER, ESC, LEFT, RIGHT, UP},
        wizard,
    },
};

/// Longer than any run takes on a busy computer.
const TIMEOUT_FACTOR: u32 = 9;
/// The choices that hand someone else's cluster over to quorate, or assume that it has been.
const HANDOVERS: [&str; 5] =
    ["Keep it", "Take over", "Adopt this cluster", "Move to TLS", "Repair  "];
const KEYS: [(&str, &str); 7] = [
    ("<enter>", ENTER),
    ("<esc>", ESC),
    ("<up>", UP),
    ("<down>", DOWN),
    ("<right>", RIGHT),
    ("<left>", LEFT),
    ("<f2>", "\x1bOQ"),
];

#[derive(Debug)]
pub(crate) enum ScreenAction {
    Open(String),
    Shows(String),
    Lacks(String),
    Press(String),
    Choose(String),
    RunPlan,
    Repair { steps: usize },
    SetUp(String),
    TryOffers(String),
}

impl ScreenAction {
    pub(crate) fn parse(verb: &str, text: &str) -> Result<Self, String> {
        let text = text.to_owned();
        Ok(match verb {
            "open" => Self::Open(text),
            "shows" => Self::Shows(text),
            "lacks" => Self::Lacks(text),
            "press" => Self::Press(text),
            "choose" => Self::Choose(text),
            "set-up" => Self::SetUp(text),
            "repair" => Self::Repair { steps: text.parse().map_err(|_| "not a number of steps")? },
            "try-offers" => Self::TryOffers(text),
            "run" => Self::RunPlan,
            _ => return Err(format!("the screen cannot {verb:?}")),
        })
    }

    /// Returns the session that is open afterwards.
    pub(crate) fn perform(&self, session: Option<Session>, place: &Workplace<'_>) -> Session {
        let expand = |text: &str| {
            let variables = place.variables.iter();
            variables.fold(text.to_owned(), |text, (name, value)| {
                text.replace(&format!("${name}"), value)
            })
        };
        if let Self::Open(arguments) = self {
            drop(session);
            return open(arguments, place);
        }
        if let Self::TryOffers(arguments) = self {
            drop(session);
            try_offers(&expand(arguments), place);
            return open("--version", place);
        }

        let mut session = session.expect("an open screen");
        match self {
            Self::Open(_) | Self::TryOffers(_) => {}
            Self::Shows(text) => wait_for_any(&mut session, &[&expand(text)]),
            Self::Lacks(text) => assert!(!shows(&session.text(), text), "{}", session.text()),
            Self::Press(keys) => {
                let keys =
                    KEYS.iter().fold(expand(keys), |keys, (name, code)| keys.replace(name, code));
                session.press(&keys);
            }
            Self::Choose(title) => {
                wait_for_any(&mut session, &[title]);
                session.pick(if session.text().contains("←→ menu") { RIGHT } else { DOWN }, title);
            }
            Self::SetUp(machines) => set_up(&mut session, &expand(machines)),
            Self::Repair { steps } => repair(&mut session, *steps, place),
            Self::RunPlan => run_plan(&mut session),
        }
        session
    }
}

fn open(arguments: &str, place: &Workplace<'_>) -> Session {
    let path = std::env::var("PATH").unwrap_or_default();
    let path = format!("{}/bin:{path}", place.home().display());
    let environment = [
        ("PATH", path.as_ref()),
        ("QUORATE_STATE", place.lab.state().as_os_str()),
        ("HOME", place.home().as_os_str()),
        ("cd", place.home().as_os_str()),
        // Without color, every menu marks its selection with a character.
        ("NO_COLOR", "1".as_ref()),
    ];
    let arguments: Vec<_> = arguments.split_whitespace().collect();
    let mut session = Session::start_with_env(&program(), &arguments, (80, 24), &environment);
    if arguments.is_empty() {
        session.answer("Enter open", ENTER);
    }
    session
}

/// From Welcome to the end of Preflight. Keeps every default, but takes the release from a folder.
fn set_up(session: &mut Session, machines: &str) {
    session.wait_for("Set up your own servers");
    session.pick(DOWN, "Set up your own servers");
    session.wait_for(wizard::NODES_PAGE);
    session.paste(&format!("{machines}\n"));
    session.press(ENTER);

    wait_for_any(session, &[wizard::CERTIFICATES_PAGE, "Choose a folder"]);
    session.wait_until_gone("Looking for certificates");
    // That page advises a new CA in place of certificates that it rejects.
    if shows(&session.text(), "▸ Look again") {
        session.choose(RIGHT, "▸ Create a new CA");
    }
    wizard::continue_to(session, wizard::ETCD_PAGE);

    wizard::choose_local_release(session);
    session.press(ENTER);
    wait_for_any(session, &["Try again", "Run all steps"]);
}

/// Each of the [`HANDOVERS`] that the screen offers has to lead to a plan. The file `offered` names it.
fn try_offers(arguments: &str, place: &Workplace<'_>) {
    if arguments.trim().is_empty() {
        return;
    }
    let mut session = open(arguments, place);
    session.wait_until("the end of the check", TIMEOUT_FACTOR, |screen| {
        let is_busy = ["CHECKING", "Checking whether"].iter().any(|text| shows(screen, text));
        !is_busy && ["Try again", "←→ menu"].iter().any(|text| shows(screen, text))
    });
    let screen = session.text();
    let offered: Vec<_> = HANDOVERS.into_iter().filter(|title| screen.contains(title)).collect();
    let title = match offered.as_slice() {
        // `up` would issue the missing names by itself, and the screen asks for that first.
        [] if screen.contains("Renew certificates") => return,
        [] => return fs::write(place.home().join("not-offered"), &screen).expect("a file"),
        [title] => title,
        _ => panic!("the screen offers several ways to hand the cluster over:\n{screen}"),
    };

    fs::write(place.home().join("offered"), &screen).expect("a file in the test's folder");
    session.pick(if screen.contains("←→ menu") { RIGHT } else { DOWN }, title);
    wait_for_any(&mut session, &["Run all steps"]);
}

/// Confirms the plan, and waits until it has worked.
fn run_plan(session: &mut Session) {
    const ASKS_FOR_NAME: &str = "type icc-etcd";
    wait_for_any(session, &["▸ Run all steps"]);
    session.press(ENTER);

    wait_for_any(session, &["Change these machines now?", ASKS_FOR_NAME]);
    let consent = if shows(&session.text(), ASKS_FOR_NAME) { "icc-etcd" } else { DOWN };
    session.press(&format!("{consent}{ENTER}"));

    wait_for_any(session, &["Your cluster is up.", "members are up. You can lose", "Try again"]);
    assert!(!shows(&session.text(), "Try again"), "the run has failed:\n{}", session.text());
}

/// Runs the rows of each step on the machine that its heading names.
fn repair(session: &mut Session, steps: usize, place: &Workplace<'_>) {
    let mut shells = Vec::new();
    for number in 1..=steps {
        let pointer = format!(" ▸ {number} ");
        session.wait_until(&pointer, 1, |screen| {
            screen.contains(&pointer) && screen.contains("c copy")
        });
        let screen = session.text();
        let (heading, rows) = selected_step(&screen);
        if let Some(node) = place.lab.nodes().into_iter().find(|node| heading.contains(node)) {
            shells
                .push(Shell { place: Place::Nodes(vec![node.to_owned()]), script: String::new() });
        }
        shells.last_mut().expect("a machine").script += &(rows + "\n");
        session.press(DOWN);
    }
    for shell in &shells {
        place.run(shell)[0].assert_exit(0);
    }
}

fn wait_for_any(session: &mut Session, texts: &[&str]) {
    let shows_any = |screen: &str| texts.iter().any(|text| shows(screen, text));
    session.wait_until(&texts.join(" or "), TIMEOUT_FACTOR, shows_any);
}

/// The text may wrap within the leftmost panel.
fn shows(screen: &str, text: &str) -> bool {
    let unwrapped = |text: &str| text.split_whitespace().collect::<String>();
    let left: String = screen.lines().map(|row| row.split('│').nth(1).unwrap_or(row)).collect();
    screen.contains(text) || unwrapped(&left).contains(&unwrapped(text))
}
