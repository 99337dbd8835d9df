//! What a node shows about etcd's next start, and about the start of the etcd that runs.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
    time::Duration,
};

use super::file::{Account, FileInfo, Right};
use crate::{
    cluster::etcd::variable,
    logic::{
        script::{
            Script, ScriptBuilder,
            layout::{APPLIED_RECORD, CA, CLIENT_CA, DROP_IN, LOCAL_UNIT_PATH},
        },
        steps::install::drop_in,
        survey::{Answer, HAS_LOCALHOST},
    },
};

/// systemd creates this link at each start, so its time comes from the same clock as a file's.
const STARTED_LINK: &str = "/run/systemd/units/invocation:etcd.service";
/// systemd makes this folder again at each reload.
const GENERATED_UNITS: &str = "/run/systemd/generator";
/// The public files whose text quorate knows, and which only a start reads.
const COMPARED_FILES: [&str; 4] = [CA, CLIENT_CA, LOCAL_UNIT_PATH, DROP_IN];
/// The kernel's clock for files advances at least this often.
const CLOCK_TICK: Duration = Duration::from_millis(10);
const PROPERTIES: &str = "LoadState,NeedDaemonReload,ActiveState,MainPID,InactiveExitTimestampMonotonic,\
    ExecMainStartTimestampMonotonic,DropInPaths,User,Group,SupplementaryGroups,AmbientCapabilities,\
    Environment,EnvironmentFiles,ExecCondition,ExecStartPre,ExecStart,ExecStartPost";

/// Variables, by name.
pub(super) type Settings = BTreeMap<String, String>;

/// What one user could read on a node whose etcd runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct StartFacts {
    pub load_state: String,
    pub unit_file: Option<PathBuf>,
    pub drop_ins: BTreeSet<PathBuf>,
    /// The drop-ins that systemd has not read. It does not notice a unit's first one by itself.
    pub unloaded_drop_ins: BTreeSet<PathBuf>,
    /// systemd sets this if a file of the unit is newer than what it has read, but also for other reasons.
    needs_reload: bool,
    pub user: String,
    /// `None` if the user's rights are unknown.
    pub account: Option<Account>,
    /// The user or group of the unit that the node lacks, such as "the user etcd".
    pub missing_account: Option<String>,

    pub program: Option<PathBuf>,
    /// Whether the process is that program. Only root can tell.
    pub runs_program: Option<bool>,
    /// The programs that have to succeed before and after etcd's.
    pub helpers: Vec<PathBuf>,

    pub settings_files: Vec<PathBuf>,
    /// Those of them that the unit can do without.
    pub optional_files: BTreeSet<PathBuf>,
    /// Those of them that this user cannot read.
    pub unread_settings: Vec<PathBuf>,
    /// A name in the settings that the node cannot resolve.
    pub unknown_host: Option<String>,
    /// The variables that the next start gets.
    pub settings: Settings,
    /// The variables of the process. Only root can read them.
    pub running: Option<Settings>,
    /// The flags of the process, as the variables that they stand for.
    pub flags: Settings,

    /// What is wrong inside the data directory. Only root can look there.
    pub data_faults: Option<Vec<(DataFault, PathBuf)>>,

    /// When etcd's process started, since the epoch.
    pub started: Option<Duration>,
    files: BTreeMap<PathBuf, Answer<FileInfo>>,
    texts: BTreeMap<PathBuf, String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DataFault {
    Missing,
    /// Another file has the name of the one that etcd writes to.
    Replaced,
    Denied,
}

/// The lines of the script's output that start with `start`, by their second word.
struct Lines<'a>(BTreeMap<&'a str, Vec<&'a str>>);

impl<'a> Lines<'a> {
    fn new(output: &'a str) -> Self {
        let mut lines: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let own = output.lines().filter_map(|line| line.strip_prefix("start ")?.split_once(' '));
        for (kind, value) in own {
            lines.entry(kind).or_default().push(value);
        }
        Self(lines)
    }

    fn all(&self, kind: &str) -> impl Iterator<Item = &'a str> + use<'a, '_> {
        self.0.get(kind).into_iter().flatten().copied()
    }

    fn first(&self, kind: &str) -> Option<&'a str> {
        self.all(kind).next()
    }

    fn paths(&self, kind: &str) -> Vec<PathBuf> {
        self.all(kind).map(PathBuf::from).collect()
    }

    /// The values of one of the unit's properties.
    fn properties(&self, name: &str) -> impl Iterator<Item = &'a str> {
        self.all("unit").filter_map(move |line| line.strip_prefix(name)?.strip_prefix('='))
    }

    fn property(&self, name: &str) -> &'a str {
        self.properties(name).next().unwrap_or_default()
    }
}

impl StartFacts {
    /// Needs the functions `read_settings` and `runs_as_root`.
    pub(super) fn script() -> ScriptBuilder {
        Script::builder()
            .var("properties", PROPERTIES)
            .var("started_link", STARTED_LINK)
            .var("dated_paths", [APPLIED_RECORD, drop_in::DIR, GENERATED_UNITS].join("\n"))
            .var("compared_files", COMPARED_FILES.join("\n"))
            .include(HAS_LOCALHOST)
            .include(include_str!("facts.sh"))
    }

    /// `None` unless the same etcd was running from the first line to the last.
    pub(super) fn parse(output: &str) -> Option<Self> {
        let lines = Lines::new(output);
        lines.first("still")?;

        let (unit_files, drop_ins) = unit_files(&lines);
        let in_unit = shlex::split(lines.property("Environment")).unwrap_or_default();
        let in_unit = in_unit.iter().map(String::as_str);
        let optional = lines.properties("EnvironmentFiles");
        let optional = optional.filter_map(|file| file.strip_suffix(" (ignore_errors=yes)"));
        let helpers = ["ExecCondition", "ExecStartPre", "ExecStartPost"];
        let helpers = helpers.into_iter().flat_map(|name| lines.properties(name));
        let no_user = lines.first("no-user").map(|name| format!("the user {name}"));
        let files = files(&lines);

        Some(Self {
            load_state: lines.property("LoadState").to_owned(),
            unit_file: unit_files.into_iter().next(),
            unloaded_drop_ins: unloaded(&lines, &drop_ins),
            needs_reload: lines.property("NeedDaemonReload") == "yes",
            drop_ins,
            user: lines.property("User").to_owned(),
            account: lines.first("account").and_then(Account::parse),
            missing_account: no_user
                .or_else(|| lines.first("no-group").map(|name| format!("the group {name}"))),
            program: program_of(lines.property("ExecStart")),
            runs_program: lines.first("program").map(|word| word == "same"),
            helpers: helpers
                .filter(|command| !command.contains(" ; ignore_errors=yes"))
                .filter_map(program_of)
                .collect(),
            settings_files: lines.paths("settings-file"),
            optional_files: optional.map(PathBuf::from).collect(),
            unread_settings: lines.paths("unread-settings"),
            unknown_host: lines.first("unknown-host").map(str::to_owned),
            settings: assignments(in_unit.chain(lines.all("setting"))),
            running: lines.first("running").map(|_| assignments(lines.all("running"))),
            flags: flags(&lines.all("argument").collect::<Vec<_>>()),
            data_faults: lines.first("data").map(|_| data_faults(&lines)),
            started: started(&lines, &files),
            files,
            texts: texts(&lines),
        })
    }

    pub(super) fn file(&self, path: &Path) -> Answer<&FileInfo> {
        match self.files.get(path) {
            Some(Answer::Found(file)) => Answer::Found(file),
            Some(Answer::Absent) => Answer::Absent,
            _ => Answer::Unknown,
        }
    }

    /// The lines of a file that is not empty, if it is one of those that quorate knows.
    pub(super) fn text(&self, path: &Path) -> Option<&str> {
        self.texts.get(path).map(String::as_str)
    }

    /// Whether a file of the unit is newer than what systemd has read. A restart does not read it.
    pub(super) fn awaits_reload(&self, path: &Path) -> bool {
        let modified = |path| self.file(path).found().map(|file| file.modified);
        let is_newer = modified(path).zip(modified(Path::new(GENERATED_UNITS)));
        self.unloaded_drop_ins.contains(path)
            || (self.needs_reload && is_newer.is_some_and(|(file, reload)| file > reload))
    }

    /// Whether the file has got new content since etcd started. A new mode or owner is no new content.
    /// `None` if the dates do not tell the two apart.
    pub(super) fn is_written_since_start(&self, path: &Path) -> Option<bool> {
        let file = *self.file(path).found()?;
        let started = self.started?;
        if file.changed <= started || file.modified > started {
            return Some(file.changed > started);
        }

        // A file that is renamed into its place keeps its date, but changes its folder's.
        let folder = *self.file(path.parent()?).found()?;
        if folder.modified.abs_diff(file.changed) <= CLOCK_TICK {
            Some(true)
        } else {
            (folder.modified < file.changed).then_some(false)
        }
    }
}

/// The unit's files, the one in force first, and the drop-ins that exist or that systemd has loaded.
fn unit_files(lines: &Lines<'_>) -> (Vec<PathBuf>, BTreeSet<PathBuf>) {
    let (units, mut drop_ins): (Vec<_>, Vec<_>) =
        lines.paths("unit-file").into_iter().partition(|path| path.ends_with("etcd.service"));
    // Generators write theirs again at every reload, and `systemctl set-property` needs no restart.
    let loaded = lines.property("DropInPaths").split(' ');
    drop_ins.extend(loaded.filter(|path| path.contains("/system/etcd.service.d/")).map(Into::into));
    (units, drop_ins.into_iter().collect())
}

/// A drop-in in `/etc` hides those of the same name elsewhere.
fn unloaded(lines: &Lines<'_>, drop_ins: &BTreeSet<PathBuf>) -> BTreeSet<PathBuf> {
    let loaded = lines.property("DropInPaths").split(' ');
    let loaded: Vec<_> = loaded.map(|path| Path::new(path).file_name()).collect();
    drop_ins.iter().filter(|path| !loaded.contains(&path.file_name())).cloned().collect()
}

/// The program in a command as `systemctl show` prints it: `{ path=/usr/bin/etcd ; argv[]=… }`.
fn program_of(command: &str) -> Option<PathBuf> {
    let (path, _) = command.strip_prefix("{ path=")?.split_once(" ; ")?;
    path.starts_with('/').then(|| path.into())
}

/// The last value of a variable wins.
fn assignments<'a>(lines: impl Iterator<Item = &'a str>) -> Settings {
    let pairs = lines.filter_map(|line| line.split_once('='));
    pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

fn flags(arguments: &[&str]) -> Settings {
    let flag = |(index, argument): (usize, &&str)| {
        let flag = argument.strip_prefix('-')?.trim_start_matches('-');
        let next = arguments.get(index + 1).filter(|next| !next.starts_with('-'));
        let (name, value) = flag.split_once('=').unwrap_or((flag, next.unwrap_or(&"true")));
        Some((variable(name), value.to_owned()))
    };
    arguments.iter().enumerate().filter_map(flag).collect()
}

fn files(lines: &Lines<'_>) -> BTreeMap<PathBuf, Answer<FileInfo>> {
    let mut found: BTreeMap<_, _> = lines.all("path").filter_map(FileInfo::parse).collect();
    for path in lines.all("acl") {
        found.entry(path.into()).and_modify(|file| file.has_acl = true);
    }
    for (letters, path) in lines.all("rights").filter_map(|line| line.split_once(' ')) {
        found.entry(path.into()).and_modify(|file| file.rights = Some(Right::all_in(letters)));
    }

    let mut files: BTreeMap<_, _> =
        found.into_iter().map(|(path, file)| (path, Answer::Found(file))).collect();
    // A link that leads nowhere has both lines.
    files.extend(lines.all("missing").map(|path| (path.into(), Answer::Absent)));
    files
}

/// The link's time, plus the time that the programs before etcd took. They may write etcd's files.
fn started(lines: &Lines<'_>, files: &BTreeMap<PathBuf, Answer<FileInfo>>) -> Option<Duration> {
    let micros = |name| lines.property(name).parse().ok().map(Duration::from_micros);
    let preparation = micros("ExecMainStartTimestampMonotonic")?
        .saturating_sub(micros("InactiveExitTimestampMonotonic")?);
    files.get(Path::new(STARTED_LINK))?.found()?.modified.checked_add(preparation)
}

fn data_faults(lines: &Lines<'_>) -> Vec<(DataFault, PathBuf)> {
    let kinds = [(DataFault::Missing, "data-missing"), (DataFault::Replaced, "data-replaced")];
    let of_kind = |(fault, kind)| {
        lines.all(kind).map(move |path| (fault, path.trim_end_matches(" (deleted)").into()))
    };
    let denied = denied_data(lines).map(|path| (DataFault::Denied, path));
    denied.chain(kinds.into_iter().flat_map(of_kind)).collect()
}

/// The files and folders of the data that etcd's user can see, but not use.
fn denied_data(lines: &Lines<'_>) -> impl Iterator<Item = PathBuf> {
    let rights = lines.all("rights").filter_map(|line| line.split_once(' '));
    let rights: BTreeMap<_, _> = rights.map(|(letters, path)| (path, letters)).collect();
    let is_denied = move |path: &&str| {
        let needed = match path.rsplit_once(['/', '.']) {
            Some((_, "")) => "rwx",
            Some((_, "snap")) => "r",
            _ => "rw",
        };
        let granted = rights.get(path).filter(|letters| **letters != "unseen");
        granted.is_some_and(|letters| !Right::all_in(letters).is_superset(&Right::all_in(needed)))
    };
    lines.all("data-path").filter(is_denied).map(|path| path.trim_end_matches('/').into())
}

fn texts(lines: &Lines<'_>) -> BTreeMap<PathBuf, String> {
    let mut texts: BTreeMap<PathBuf, String> = BTreeMap::new();
    for (path, line) in lines.all("text").filter_map(|line| line.split_once(':')) {
        texts.entry(path.into()).or_default().extend([line, "\n"]);
    }
    texts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn data_is_denied_only_if_etcd_sees_it_and_lacks_a_right_that_it_needs() {
        for (path, rights, is_denied) in [
            ("/d/member/", ":rwx", false),
            ("/d/member/", ":rx", true),
            ("/d/member/snap/", ":rw", true),
            ("/d/member/snap/db", ":rw", false),
            ("/d/member/snap/db", ":r", true),
            ("/d/member/wal/1.wal", ":r", true),
            ("/d/member/snap/1.snap", ":r", false),
            ("/d/member/snap/1.snap", ":", true),
            ("/d/member/snap/*.snap", "unseen", false),
        ] {
            let output = format!("start data-path {path}\nstart rights {rights} {path}\n");
            let expected = is_denied.then(|| (DataFault::Denied, PathBuf::from(path)));
            assert_eq!(data_faults(&Lines::new(&output)), Vec::from_iter(expected), "{output}");
        }
        assert_eq!(data_faults(&Lines::new("start data-path /d/member/\n")), []);
    }
}
