//! The actions offered on the Cluster page.

use crate::{
    cluster::kubeadm,
    logic::findings::FixKind,
    ui::screen::{
        cluster::{
            Live,
            edits::{selector, unlisted_members},
            fixes,
            live::{findings, folder},
        },
        frame::{
            Context, EntryId,
            additions::{AddedEntry, Place},
        },
        run::polls,
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClusterAction {
    /// Do what a finding advises.
    Fix(FixKind),
    /// Show the steps of a repair by hand.
    Commands,
    /// Save, rehearse or restore a backup.
    Backups,
    /// Open a shell on a member that is down.
    Shell,
    /// Show why etcd stopped.
    Log,
    /// Replay this run.
    Replay,
    /// Give an application its certificate and settings.
    Connect,
    /// Remove a member that is not in the cluster file.
    Remove,
    /// Open the menu of changes.
    Change,
    /// Check every member again.
    CheckAgain,
    /// Show the charts, and all that a small page leaves out.
    Vitals,
    Leave,
    /// An entry that another folder has added.
    Added(EntryId),
}

impl ClusterAction {
    pub fn title(self, cx: &Context, live: &Live) -> String {
        match self {
            Self::Fix(kind) => fixes::find(cx, live, kind).map_or_default(|offer| offer.title(cx)),
            Self::Commands => "Show the commands".to_owned(),
            Self::Backups => "Backups".to_owned(),
            Self::Shell => "Shell".to_owned(),
            Self::Log => "Log".to_owned(),
            Self::Replay => "Replay".to_owned(),
            Self::Connect => match cx.inputs.used_for {
                Some(application) => format!("Connect {application}"),
                None => "Connect".to_owned(),
            },
            Self::Remove => {
                let name = unlisted_members(cx).first().map_or_default(selector);
                format!("Remove {name}")
            }
            Self::Change => "Make changes".to_owned(),
            Self::CheckAgain => "Check again".to_owned(),
            Self::Vitals => "Vital signs".to_owned(),
            Self::Leave => "Leave".to_owned(),
            Self::Added(id) => added(cx, id).map_or_default(|entry| entry.title),
        }
    }

    /// The sentence below the menu while this action is selected.
    pub(super) fn description(self, cx: &Context, live: &Live) -> String {
        let node = cx.selected().map_or_default(|node| node.plan.name.as_str());
        let sentence = match self {
            Self::Fix(kind) => {
                return fixes::find(cx, live, kind).map_or_default(|offer| offer.description(cx));
            }
            Self::Commands => "See what to run, and on which machine. Nothing is changed.",
            Self::Backups => "Save a verified snapshot, rehearse one, or restore one.",
            Self::Shell => return format!("Open a shell on {node}, with a checklist above it."),
            Self::Log => return format!("Follow etcd's journal on {node}."),
            Self::Replay => "Watch this run again. No machine is contacted.",
            Self::Connect => "Give an application or Prometheus its certificate and settings.",
            Self::Remove => "This member is not in the cluster file. The plan comes first.",
            Self::Change => {
                "Add or remove members, upgrade etcd, change settings or renew certificates."
            }
            Self::CheckAgain => "Check everything on every machine. Nothing is changed.",
            Self::Vitals => "See latency and writes over time, and each member's version and size.",
            Self::Leave => "Close quorate. Nothing changes on the machines.",
            Self::Added(id) => added(cx, id).map_or("", |entry| entry.description),
        };
        sentence.to_owned()
    }

    /// Whether the action is for presenting, and so not in the first row for an operator, or during
    /// a fault.
    pub(super) fn is_behind_more(self, cx: &Context, added: &[AddedEntry]) -> bool {
        match self {
            Self::Replay => !cx.is_lab() || polls::if_unhealthy(cx).is_some(),
            _ => at(added, Place::More).contains(&self),
        }
    }

    /// The key hint for Enter while this action is selected.
    pub(super) fn enter_label(self, cx: &Context) -> &'static str {
        match self {
            Self::Fix(kind) => fixes::enter_label(kind),
            Self::Commands => "commands",
            Self::Backups => "backups",
            Self::Shell => "shell",
            Self::Log => "log",
            Self::Replay => "replay",
            Self::Connect => "connect",
            Self::Remove => "remove",
            Self::Change => "changes",
            Self::CheckAgain => "check again",
            Self::Vitals => "vital signs",
            Self::Leave => "leave",
            Self::Added(id) => added(cx, id).map_or("select", |entry| entry.enter_label),
        }
    }
}

fn added(cx: &Context, id: EntryId) -> Option<AddedEntry> {
    cx.added_entries().into_iter().find(|entry| entry.id == id)
}

fn at(added: &[AddedEntry], place: Place) -> Vec<ClusterAction> {
    let entries = added.iter().filter(|entry| entry.place == place);
    entries.map(|entry| ClusterAction::Added(entry.id)).collect()
}

/// The available choices, in display order: what needs doing, then the most used.
pub fn choices(cx: &Context, live: &Live) -> Vec<ClusterAction> {
    let added = cx.added_entries();
    if polls::if_unhealthy(cx).is_some() {
        return unhealthy_choices(cx, live, &added);
    }
    if cx.planned_fault().is_some() {
        // No poll has seen its symptoms yet.
        return [at(&added, Place::First), vec![ClusterAction::Leave]].concat();
    }
    healthy_choices(cx, live, &added)
}

fn healthy_choices(cx: &Context, live: &Live, added: &[AddedEntry]) -> Vec<ClusterAction> {
    use ClusterAction as Action;

    let can = cx.capabilities;
    let can_connect = can.save && cx.succeeded();
    let can_remove = can.edit && has_unlisted_member(cx, live) && !folder::is_older(cx, live);
    let mut others = [
        offered([
            (can_remove, Action::Remove),
            (can_connect && lists_connect_early(cx), Action::Connect),
        ]),
        at(added, Place::First),
        offered([
            (can.rerun, Action::Change),
            (can_connect && !lists_connect_early(cx), Action::Connect),
        ]),
        at(added, Place::Middle),
        offered([
            (can.backups, Action::Backups),
            (can.rerun, Action::CheckAgain),
            (polls::has_polls(cx), Action::Vitals),
        ]),
        at(added, Place::More),
        offered([(can.archive, Action::Replay)]),
        at(added, Place::Last),
        vec![Action::Leave],
    ]
    .concat();

    let mut fixes = fix_choices(cx, live);
    fixes.conditional.retain(|action| !can_remove || *action != Action::Fix(FixKind::Remove));
    // The first entry is selected, so it must not be one that needs a decision.
    others.splice(1..1, fixes.conditional);
    [fixes.advised, others].concat()
}

/// A poll alone cannot tell such a member from one that another run has just added.
fn has_unlisted_member(cx: &Context, live: &Live) -> bool {
    let is_confirmed = !cx.capabilities.folder || fixes::find(cx, live, FixKind::Remove).is_some();
    !unlisted_members(cx).is_empty() && is_confirmed
}

fn unhealthy_choices(cx: &Context, live: &Live, added: &[AddedEntry]) -> Vec<ClusterAction> {
    use ClusterAction as Action;
    let can = cx.capabilities;
    let FixChoices { mut advised, mut conditional } = fix_choices(cx, live);
    let needs_backup = advised.contains(&Action::Fix(FixKind::Restore));

    // While the user searches for a cause, Enter must not do the repair for them.
    if cx.hides_cause() {
        conditional.extend(advised.extract_if(.., |action| *action == Action::Fix(FixKind::Up)));
    }

    // The replay could give the cause away.
    let has_replay = can.archive && cx.is_lab() && !cx.hides_cause();
    let has_node = folder::down_outside_file(cx, live).is_none();
    let shell = offered([(can.shell && has_node, Action::Shell)]);
    let others = offered([
        (has_node, Action::Log),
        (can.rerun, Action::CheckAgain),
        (can.rerun && has_node, Action::Change),
        (can.backups && !needs_backup, Action::Backups),
        (polls::has_polls(cx), Action::Vitals),
    ]);
    [
        at(added, Place::First),
        advised,
        shell,
        at(added, Place::Middle),
        conditional,
        others,
        at(added, Place::More),
        offered([(has_replay, Action::Replay)]),
        at(added, Place::Last),
        vec![Action::Leave],
    ]
    .concat()
}

fn offered(choices: impl IntoIterator<Item = (bool, ClusterAction)>) -> Vec<ClusterAction> {
    choices.into_iter().filter(|(is_offered, _)| *is_offered).map(|(_, action)| action).collect()
}

#[derive(Default)]
struct FixChoices {
    advised: Vec<ClusterAction>,
    conditional: Vec<ClusterAction>,
}

fn fix_choices(cx: &Context, live: &Live) -> FixChoices {
    let mut choices = FixChoices::default();
    for offer in fixes::offers(cx, live) {
        let list = if offer.is_advised() { &mut choices.advised } else { &mut choices.conditional };
        list.push(ClusterAction::Fix(offer.fix.kind()));
    }
    choices.advised.extend(findings::manual_repair(cx, live).map(|_| ClusterAction::Commands));
    choices
}

/// The first choice, if it is an advised fix.
pub(super) fn remedy(cx: &Context, live: &Live) -> Option<ClusterAction> {
    let best = *fix_choices(cx, live).advised.first()?;
    (choices(cx, live).first() == Some(&best)).then_some(best)
}

/// Whether Connect goes near the start of the menu: the cluster is meant for an application, or it
/// is a live cluster whose version kubeadm accepts.
fn lists_connect_early(cx: &Context) -> bool {
    cx.inputs.used_for.is_some() || (!cx.is_lab() && cx.version().is_some_and(kubeadm::accepts))
}
