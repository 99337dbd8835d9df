//! Asks three questions of each thing that a start needs. Is it there? Can its reader use it? Is it
//! what the running etcd has started with, or has loaded since?

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use super::{
    facts::{DataFault, Settings, StartFacts},
    file::{FileInfo, FileKind, Right},
    needs::{DATA_SETTINGS, Need, Role},
    settings::{self, ChangedSetting},
};
use crate::logic::{
    steps::{applied::AppliedRecord, install::drop_in},
    survey::Answer,
};

/// Why the next start will fail.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fault {
    Missing(PathBuf),
    /// The unit names a user or group that does not exist.
    NoAccount(String),
    UnknownHost(String),
    NoUnit,
    /// systemd has refused the unit's text.
    BadUnit,
    Empty(PathBuf),
    NoFile(PathBuf),
    NoFolder(PathBuf),
    Denied {
        user: String,
        path: PathBuf,
        action: &'static str,
    },
    /// The file that the running etcd writes to is gone, or another one has its name.
    LostData(PathBuf),
    /// The settings have changed, and lead to this path instead of the data.
    DataElsewhere(PathBuf),
}

/// The answers for one node.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Answers {
    pub faults: BTreeSet<Fault>,
    pub changed_files: BTreeSet<PathBuf>,
    pub changed_settings: Vec<ChangedSetting>,
    /// The paths for which a question stays open.
    pub unknown: BTreeSet<PathBuf>,
}

/// What is known to work, apart from the running etcd.
pub(super) struct Known<'a> {
    /// The text that quorate gives a file, by its path.
    pub texts: BTreeMap<&'static str, String>,
    pub record: Option<&'a AppliedRecord>,
    /// The present values of the file that the record describes.
    pub in_own_file: &'a Settings,
}

pub(super) fn ask(facts: &StartFacts, known: &Known<'_>) -> Answers {
    let mut answers = Answers::default();
    match facts.load_state.as_str() {
        _ if facts.unit_file.is_none() => answers.add(Fault::NoUnit),
        "loaded" => answers.ask_of_all(facts, known),
        // A unit that does not start at boot has its own finding.
        "masked" => {}
        _ => answers.add(Fault::BadUnit),
    }
    answers
}

impl Answers {
    fn add(&mut self, fault: Fault) {
        self.faults.insert(fault);
    }

    fn ask_of_all(&mut self, facts: &StartFacts, known: &Known<'_>) {
        self.faults.extend(facts.missing_account.clone().map(Fault::NoAccount));
        self.faults.extend(facts.unknown_host.clone().map(Fault::UnknownHost));
        self.changed_settings = settings::changes(facts, known);
        for need in facts.needs() {
            match fault(facts, &need) {
                Answer::Found(Fault::LostData(path)) if self.may_name_other_data(facts) => {
                    self.add(Fault::DataElsewhere(path));
                }
                Answer::Found(fault) => {
                    self.add(fault);
                    continue;
                }
                Answer::Absent => {}
                _ => _ = self.unknown.insert(need.path.clone()),
            }
            match has_changed(facts, &need, known) {
                Some(true) => _ = self.changed_files.insert(need.path),
                Some(false) => {}
                None => _ = self.unknown.insert(need.path),
            }
        }

        let removed = facts.drop_ins.iter().filter(|path| facts.file(path) == Answer::Absent);
        self.changed_files.extend(removed.cloned());
        // After a reload, only its folder's date is left of a drop-in that was deleted.
        let folder = facts.file(Path::new(drop_in::DIR));
        if folder.found().is_some_and(|folder| Some(folder.modified) > facts.started) {
            self.unknown.insert(drop_in::DIR.into());
        }
        self.unknown.extend(facts.unread_settings.iter().cloned());
    }

    /// Data that is only misnamed must not be replaced, so it counts as lost only with proof.
    fn may_name_other_data(&self, facts: &StartFacts) -> bool {
        if facts.running.is_none() {
            return settings::may_have_changed(facts);
        }
        self.changed_settings.iter().any(|change| DATA_SETTINGS.contains(&&*change.variable))
    }
}

/// The first two questions.
fn fault(facts: &StartFacts, need: &Need) -> Answer<Fault> {
    let Need { path, role } = need;
    if *role == Role::Log && facts.file(path) == Answer::Absent {
        let Some(folder) = path.parent() else { return Answer::Unknown };
        return fault_of_path(facts, folder, &[(Right::Write, "write to")]);
    }

    let actions: &[_] = match role {
        // systemd runs as root, and decides for itself who runs a helper.
        Role::Unit | Role::Settings | Role::Helper => &[],
        Role::Program => &[(Right::Execute, "run")],
        Role::ReadOnce | Role::Served | Role::Paired { .. } => &[(Right::Read, "read")],
        Role::DataFolder => {
            &[(Right::Execute, "enter"), (Right::Read, "read"), (Right::Write, "write to")]
        }
        Role::Log => &[(Right::Write, "write to")],
    };
    let of_content = facts.file(path).found().and_then(|file| fault_of_content(need, file));
    match of_content.map_or_else(|| fault_of_path(facts, path, actions), Answer::Found) {
        Answer::Found(Fault::Missing(path)) if *role == Role::DataFolder => {
            Answer::Found(Fault::LostData(path))
        }
        Answer::Absent if *role == Role::DataFolder => fault_in_data(facts),
        answer => answer,
    }
}

/// Blames the first folder on the way that is missing or closed, because it may explain other files too.
fn fault_of_path(
    facts: &StartFacts,
    path: &Path,
    actions: &[(Right, &'static str)],
) -> Answer<Fault> {
    let mut way: Vec<_> = path.ancestors().filter(|step| step.parent().is_some()).collect();
    way.reverse();

    let mut answer = Answer::Absent;
    for step in way {
        let file = match facts.file(step) {
            Answer::Found(file) => file,
            Answer::Absent => return Answer::Found(Fault::Missing(step.into())),
            _ => return Answer::Unknown,
        };
        let needed =
            if step == path || actions.is_empty() { actions } else { &[(Right::Execute, "enter")] };
        for (right, action) in needed {
            match facts.account.as_ref().and_then(|account| file.grants(*right, account)) {
                Some(true) => {}
                Some(false) => {
                    let user = facts.user.clone();
                    return Answer::Found(Fault::Denied { user, path: step.into(), action });
                }
                None => answer = Answer::Unknown,
            }
        }
    }
    answer
}

fn fault_of_content(Need { path, role }: &Need, file: &FileInfo) -> Option<Fault> {
    let is_folder = file.kind == FileKind::Folder;
    let may_be_empty = matches!(role, Role::Unit | Role::Settings | Role::Helper | Role::Log);
    match role {
        Role::DataFolder => (!is_folder).then(|| Fault::NoFolder(path.clone())),
        _ if is_folder => Some(Fault::NoFile(path.clone())),
        _ => (file.bytes == 0 && !may_be_empty).then(|| Fault::Empty(path.clone())),
    }
}

fn fault_in_data(facts: &StartFacts) -> Answer<Fault> {
    let Some(faults) = &facts.data_faults else { return Answer::Unknown };
    Answer::or_absent(faults.first().cloned().map(|(fault, path)| match fault {
        DataFault::Denied => Fault::Denied { user: facts.user.clone(), path, action: "use" },
        DataFault::Missing | DataFault::Replaced => Fault::LostData(path),
    }))
}

/// The third question. `None` if this user cannot tell.
fn has_changed(facts: &StartFacts, Need { path, role }: &Need, known: &Known<'_>) -> Option<bool> {
    let is_written = facts.is_written_since_start(path);
    match role {
        Role::Served | Role::Helper | Role::DataFolder | Role::Log => Some(false),
        Role::Paired { partner } => Some(is_written? && !facts.is_written_since_start(partner)?),
        // Any link on the way to the program may lead somewhere else now.
        Role::Program => match facts.runs_program {
            Some(runs_program) => Some(!runs_program),
            None => is_written.filter(|is_written| *is_written || facts.running.is_some()),
        },
        // The values are compared one by one, but only root sees all that the process has.
        Role::Settings => {
            (facts.running.is_some() || !settings::is_touched(facts, path)?).then_some(false)
        }
        Role::Unit | Role::ReadOnce => {
            let own = known.texts.iter().find(|(known, _)| Path::new(known) == path);
            match own.zip(facts.text(path)) {
                Some(((_, own), text)) if meaning(own) == meaning(text) => Some(false),
                _ if *role == Role::Unit && facts.awaits_reload(path) => Some(true),
                Some(_) => facts.started.map(|_| is_written != Some(false)),
                None => is_written,
            }
        }
    }
}

/// A unit or a PEM file without its comments and its layout.
fn meaning(text: &str) -> String {
    let lines = text.lines().map(str::trim).filter(|line| !line.starts_with(['#', ';']));
    let line = |line: &str| match line.split_once('=') {
        Some((name, value)) => format!("{}={}\n", name.trim(), value.trim()),
        None => line.to_owned(),
    };
    lines.map(line).collect()
}
