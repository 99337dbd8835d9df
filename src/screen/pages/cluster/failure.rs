//! The page for a failed run: what is wrong, why, what was changed, and what you can do.

pub(super) mod view;

use crate::{
    cluster::MemberName,
    event::{Ended, Intent, Remedy, Step, observation::NodeSeen, state::NodeState},
    screen::{
        About, Context, Dialog, Effect, Exit, Keep, Open, Order, PageId, Watch,
        faults::{Fault, faults, final_state},
        input::{
            key_hints::{KeyHint, bookmark},
            keymap::Command,
        },
        live,
        pages::cluster::needs_repair,
    },
    steps::reconcile::operation::RECOVER,
};

/// The selected problem and choice.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Trouble {
    /// Index into the list of problems.
    pub fault: usize,
    /// Index into [`Trouble::ways`].
    pub way: usize,
}

/// What you can do about a problem, in the order shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WayOut {
    /// Issue new certificates in place of expired ones, and see the plan that copies them.
    Renew,
    /// See the plan that makes the cluster match its file.
    Repair,
    /// See the plan that continues with the newest data that is left.
    Recover,
    /// Retry the failed nodes.
    Again,
    /// Use the nth remedy offered by another node, and retry the failed one.
    Remedy(usize),
    /// Open a shell on the node.
    Shell,
    /// Watch the recorded run, from this step on.
    Watch(Step),
    /// Leave without changing anything.
    Leave,
    /// Undo the run's changes on all nodes.
    TakeBack,
}

impl Trouble {
    /// The problem shown, if there is one.
    #[must_use]
    pub fn fault(&self, cx: &Context) -> Option<Fault> {
        faults(cx).into_iter().nth(self.fault)
    }

    /// What other nodes offer to fix the failed one.
    #[must_use]
    pub fn remedies<'a>(&self, cx: &'a Context) -> &'a [Remedy] {
        let node = self.fault(cx).and_then(|f| f.node);
        node.and_then(|node| cx.run.node(&node)).map_or(&[], |node| &node.remedies)
    }

    /// The choices, in the order shown.
    #[must_use]
    pub fn ways(&self, cx: &Context) -> Vec<WayOut> {
        let mut actions = Vec::new();
        // A repair would be refused for the same reason.
        let refused = cx.run.ended == Some(Ended::Refused);
        if cx.can.again && cx.can.renew && cx.certificates_expired() {
            actions.push(WayOut::Renew);
        } else if cx.can.again && (needs_repair(&cx.run) || live::ill(cx).is_some() && !refused) {
            actions.push(WayOut::Repair);
        }
        if refused && cx.can.again && cx.run.findings.iter().any(|f| f.id == "lost-quorum") {
            actions.push(WayOut::Recover);
        }
        if !cx.run_gone && cx.run.ended.is_none() || cx.can.again {
            actions.push(WayOut::Again);
        }
        if !cx.run_gone && !cx.run.over {
            actions.extend((0..self.remedies(cx).len()).map(WayOut::Remedy));
        }
        if self.fault(cx).and_then(|f| f.node).is_some() && cx.can.by_hand {
            actions.push(WayOut::Shell);
        }
        if cx.can.archive && cx.practice() {
            actions.push(WayOut::Watch(cx.step().unwrap_or(Step::Preflight)));
        }
        actions.push(WayOut::Leave);
        let up = cx.run.started.as_ref().is_some_and(|s| s.intent == Intent::Up);
        // Undoing a setup resets the cluster, which would be the end of one that existed before.
        let is_setup = cx.changes.is_empty() && final_state(cx).is_none();
        if up && is_setup && cx.run.went && cx.can.again {
            actions.push(WayOut::TakeBack);
        }
        actions
    }

    /// Selects the failed node, so that `l` shows its log.
    pub(crate) fn select_node(&mut self, cx: &mut Context) {
        let name = self.fault(cx).and_then(|f| f.node);
        let index = name.and_then(|name| cx.run.nodes.iter().position(|n| n.plan.name == name));
        cx.node = index.unwrap_or(cx.node);
    }

    fn take(&mut self, cx: &mut Context) -> Vec<Effect> {
        match self.ways(cx).get(self.way) {
            Some(WayOut::Renew) => vec![Effect::Keep(Keep::Certificates)],
            Some(WayOut::Repair) => vec![Effect::Exit(Exit::Repair)],
            Some(WayOut::Recover) => {
                vec![Effect::Exit(Exit::Operate { operation: &RECOVER, node: cx.node })]
            }
            Some(WayOut::Again) => again(cx),
            Some(WayOut::Remedy(index)) => self.remedy(cx, *index),
            Some(WayOut::Shell) => {
                self.select_node(cx);
                vec![Effect::Open(Open::Shell)]
            }
            Some(WayOut::Watch(step)) => vec![Effect::Watch(Watch::Recorded(*step))],
            Some(WayOut::TakeBack) => {
                let name = cx.run.started.as_ref().map(|s| s.cluster.to_string());
                cx.dialogs.push_front(Dialog::take_back(name.unwrap_or_default()));
                Vec::new()
            }
            Some(WayOut::Leave) | None => vec![Effect::Exit(Exit::Left)],
        }
    }

    /// Copies packages at once, because nothing else changes. A file is shown before it is written.
    fn remedy(&mut self, cx: &mut Context, index: usize) -> Vec<Effect> {
        let node = self.fault(cx).and_then(|f| f.node);
        let Some((node, remedy)) = node.zip(self.remedies(cx).get(index).cloned()) else {
            return Vec::new();
        };
        if let Remedy::File { .. } = remedy {
            cx.dialogs.push_front(Dialog::remedy(node, remedy));
            return Vec::new();
        }
        self.taken(node, remedy)
    }

    /// Applies the remedy, and retries the node.
    fn taken(&mut self, node: MemberName, remedy: Remedy) -> Vec<Effect> {
        *self = Self::default();
        vec![Effect::Open(Open::Page(PageId::Run)), Effect::Order(Order::Remedy { node, remedy })]
    }
}

impl Trouble {
    /// There is no hurry, unless an existing cluster has lost members.
    pub(super) fn status_line(cx: &Context) -> String {
        let (total, quorum) = (cx.run.nodes.len(), cx.run.quorum());
        // Until the members are asked, the survey says whether etcd is running.
        let is_running = |n: &&NodeState| n.up() || n.seen.as_ref().is_some_and(NodeSeen::runs);
        let exists = cx.run.started.as_ref().is_some_and(|s| s.intent != Intent::Up);
        match cx.run.nodes.iter().filter(is_running).count() {
            // Each etcd is running, but not for its clients.
            up if up == total && live::ill(cx).is_some() => {
                return "Nothing changes until you say go.".to_owned();
            }
            up if up == total || up == 0 && !exists => {}
            0 => return "No member is up: there are no reads and no writes.".to_owned(),
            up if up < quorum => {
                return format!("Only {up} of {total} members are up, and writes need {quorum}.");
            }
            up => return format!("{up} of {total} members are up. Writes still work."),
        }
        let activity =
            if cx.run.ended.is_some() { "Nothing is running." } else { "The others wait." };
        format!("{activity} You have all the time you want.")
    }

    pub(super) fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let label = match self.ways(cx).get(self.way) {
            Some(WayOut::Renew) => "renew",
            Some(WayOut::Repair | WayOut::Recover) => "see the plan",
            Some(WayOut::Again) => "try again",
            Some(WayOut::Remedy(index)) => match self.remedies(cx).get(*index) {
                Some(Remedy::File { .. }) => "show it",
                _ => "copy them",
            },
            Some(WayOut::Shell) => "shell",
            Some(WayOut::Watch(_)) => "watch",
            Some(WayOut::TakeBack) => "undo all",
            _ => "leave",
        };
        let mut key_hints =
            vec![KeyHint::new(&[Command::Enter], label), KeyHint::arrows_up_down("choose")];
        if faults(cx).len() > 1 {
            key_hints.push(KeyHint::new(&[Command::Left, Command::Right], "next problem"));
        }
        key_hints.push(KeyHint::new(&[Command::Log], "log"));
        if cx.can.by_hand {
            key_hints.push(KeyHint::new(&[Command::Shell], "shell"));
        }
        if cx.can.keep {
            key_hints.push(KeyHint::new(&[Command::Bundle], ""));
        }
        key_hints.push(KeyHint::new(&[Command::Why], "why"));
        key_hints.extend(bookmark(cx));
        if can_go_back(cx) {
            key_hints.push(KeyHint::new(&[Command::Back], "back"));
        }
        key_hints.push(KeyHint::new(&[Command::Quit], "leave"));
        key_hints
    }

    pub(super) fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        let last = |count: usize| count.saturating_sub(1);
        match command {
            Command::Up => self.way = self.way.saturating_sub(1),
            Command::Down => {
                self.way = (self.way + 1).min(last(self.ways(cx).len()));
            }
            Command::Left => self.fault = self.fault.saturating_sub(1),
            Command::Right => {
                self.fault = (self.fault + 1).min(last(faults(cx).len()));
            }
            Command::Enter => return self.take(cx),
            Command::Shell => return vec![Effect::Open(Open::Shell)],
            Command::Bundle => return vec![Effect::Keep(Keep::Bundle)],
            Command::Back => return vec![Effect::Exit(Exit::Back)],
            Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Left)],
            _ => {}
        }
        self.select_node(cx);
        Vec::new()
    }

    /// Applies a remedy once the user has approved the file.
    pub(super) fn answered(&mut self, kind: About) -> Vec<Effect> {
        match kind {
            About::Remedy { node, remedy } => self.taken(node, remedy),
            _ => Vec::new(),
        }
    }
}

/// Until something is changed, you can go back and correct an answer in the wizard.
fn can_go_back(cx: &Context) -> bool {
    cx.can.back.is_some() && !cx.run.went && (cx.run.ended.is_some() || cx.run_gone)
}

/// Retries the failed nodes. If the run has ended or never began, starts it again.
fn again(cx: &mut Context) -> Vec<Effect> {
    let nodes = cx.run.nodes.iter();
    let failed: Vec<_> = nodes.filter(|n| n.failed()).map(|n| n.plan.name.clone()).collect();
    let ended = matches!(cx.run.ended, Some(Ended::Refused | Ended::Stopped));
    if cx.run_gone || ended || failed.is_empty() {
        return vec![Effect::Exit(Exit::Again)];
    }
    let retries = failed.into_iter().map(|node| Effect::Order(Order::Retry(node)));
    std::iter::once(Effect::Open(Open::Page(PageId::Run))).chain(retries).collect()
}

/// Says where the support bundle is, or why it was not saved.
pub(crate) fn bundled(cx: &mut Context, result: Result<String, String>) {
    cx.said = Some(match result {
        Ok(path) => format!("Support bundle saved: {path}"),
        Err(error) => format!("The support bundle was not saved: {error}."),
    });
}
