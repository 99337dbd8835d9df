//! The three questions, on the output of a node whose etcd runs. `health::start_needs` asks them of
//! real nodes.

use std::collections::BTreeMap;

use super::{
    describe_change, describe_fault,
    facts::StartFacts,
    questions::{Known, ask},
};
use crate::logic::{
    script::layout::{self, APPLIED_RECORD, CA, CERT, ENV_FILE, KEY},
    steps::install::drop_in,
};

const STARTED: u32 = 1000;
const UNIT: &str = "/lib/systemd/system/etcd.service";
const DROP_IN: &str = "/etc/systemd/system/etcd.service.d/site.conf";
const PROGRAM: &str = "/usr/bin/etcd";
const DATA: &str = "/var/lib/etcd";

#[derive(Clone)]
pub(in crate::logic::status_checks) struct File {
    kind: char,
    pub mode: &'static str,
    /// The user and the group. etcd's are 100.
    owner: [u32; 2],
    bytes: u32,
    modified: u32,
    changed: u32,
    is_missing: bool,
}

/// Prints what `facts.sh` does.
pub(in crate::logic::status_checks) struct RunningNode {
    is_root: bool,
    pub settings: Vec<String>,
    pub running: Vec<String>,
    files: BTreeMap<String, File>,
    lines: Vec<String>,
}

impl RunningNode {
    pub(in crate::logic::status_checks) fn new(is_root: bool) -> Self {
        let settings =
            [("DATA_DIR", DATA), ("TRUSTED_CA_FILE", CA), ("CERT_FILE", CERT), ("KEY_FILE", KEY)];
        let settings = Vec::from(settings.map(|(name, path)| format!("ETCD_{name}={path}")));
        let running = [settings.clone(), vec!["PATH=/usr/bin".to_owned()]].concat();
        let mut node =
            Self { is_root, settings, running, files: BTreeMap::new(), lines: Vec::new() };
        for path in [UNIT, ENV_FILE, APPLIED_RECORD, CA, CERT, "/bin/sh"] {
            node.file(path);
        }
        node.file(layout::DROP_IN);
        node.file(PROGRAM).mode = "755";
        (node.file(KEY).mode, node.file(KEY).owner) = ("640", [0, 100]);
        let data = node.file(DATA);
        (data.kind, data.mode, data.owner) = ('d', "700", [100, 100]);
        node
    }

    /// Creates the file and its folders, from before the start, unless they exist.
    pub(in crate::logic::status_checks) fn file(&mut self, path: &str) -> &mut File {
        let old = |kind, mode| File {
            kind,
            mode,
            owner: [0, 0],
            bytes: 10,
            modified: STARTED - 1,
            changed: STARTED - 1,
            is_missing: false,
        };
        for (end, _) in path.match_indices('/').skip(1) {
            self.files.entry(path.get(..end).unwrap().to_owned()).or_insert(old('d', "755"));
        }
        self.files.entry(path.to_owned()).or_insert(old('f', "644"))
    }

    pub(in crate::logic::status_checks) fn write(&mut self, path: &str) {
        let file = self.file(path);
        (file.modified, file.changed) = (STARTED + 5, STARTED + 5);
    }

    fn add(&mut self, line: &str) {
        self.lines.push(line.to_owned());
    }

    fn edit(&mut self, setting: &str) {
        self.settings.push(setting.to_owned());
        self.write(ENV_FILE);
    }

    /// A setting that etcd has started with.
    fn has(&mut self, setting: &str) {
        self.settings.push(setting.to_owned());
        self.running.push(setting.to_owned());
    }

    pub(in crate::logic::status_checks) fn output(&self) -> String {
        let mut lines = self.lines.clone();
        let unit = format!(
            "unit MainPID=7\nunit LoadState=loaded\nunit User=etcd\naccount 100 100\nunit-file {UNIT}\n\
             unit InactiveExitTimestampMonotonic=1000000\nunit ExecMainStartTimestampMonotonic=3000000\n\
             unit ExecStart={{ path={PROGRAM} ; argv[]={PROGRAM} ; ignore_errors=no }}\n\
             unit ExecStartPre={{ path=/bin/sh ; argv[]=/bin/sh -c : ; ignore_errors=no }}\n\
             unit EnvironmentFiles={ENV_FILE} (ignore_errors=yes)\nsettings-file {ENV_FILE}\n\
             path l 777 0 0 32 {link}.0 {link}.0 /run/systemd/units/invocation:etcd.service\n\
             still running",
            link = STARTED - 2,
        );
        lines.extend(unit.lines().map(str::to_owned));
        lines.extend(self.settings.iter().map(|setting| format!("setting {setting}")));
        for (path, file) in &self.files {
            let File { kind, mode, owner: [uid, gid], bytes, modified, changed, .. } = file;
            lines.push(if file.is_missing {
                format!("missing {path}")
            } else {
                format!("path {kind} {mode} {uid} {gid} {bytes} {modified}.0 {changed}.0 {path}")
            });
        }
        if self.is_root {
            lines.extend(self.running.iter().map(|setting| format!("running {setting}")));
            lines.extend(["program same".to_owned(), format!("data {DATA}")]);
        }
        lines.iter().map(|line| format!("start {line}\n")).collect()
    }
}

/// The faults, then the changes, and then each path that is unknown, after a question mark.
fn answers(is_root: bool, change: fn(&mut RunningNode)) -> String {
    let mut node = RunningNode::new(is_root);
    change(&mut node);
    let texts = [(CA, "-----BEGIN CERTIFICATE-----\nAAAA\nBBBB\n".to_owned())].into();
    let known = Known { texts, record: None, in_own_file: &BTreeMap::new() };
    let answers = ask(&StartFacts::parse(&node.output()).unwrap(), &known);

    let mut all: Vec<_> = answers.faults.iter().map(describe_fault).collect();
    all.extend(answers.changed_settings.iter().map(describe_change));
    all.extend(answers.changed_files.iter().map(|path| format!("{} has changed", path.display())));
    all.extend(answers.unknown.iter().map(|path| format!("?{}", path.display())));
    all.join("; ")
}

type Row = (&'static str, fn(&mut RunningNode));

fn assert_as_root(rows: &[Row]) {
    for (index, (expected, change)) in rows.iter().enumerate() {
        assert_eq!(answers(true, *change), *expected, "row {index}");
    }
}

#[test]
fn what_a_start_needs_has_to_be_there_and_usable() {
    assert_as_root(&[
        ("", |_| {}),
        ("/etc/default/etcd is missing", |n| n.file(ENV_FILE).is_missing = true),
        ("/usr/bin/etcd is missing", |n| n.file(PROGRAM).is_missing = true),
        ("/bin/sh is missing", |n| n.file("/bin/sh").is_missing = true),
        ("/etc/etcd is missing", |n| n.file("/etc/etcd").is_missing = true),
        ("/etc/etcd/ca.pem is empty", |n| n.file(CA).bytes = 0),
        ("the user etcd cannot read /etc/etcd/ca.pem", |n| n.file(CA).mode = "600"),
        ("the user etcd cannot read /etc/etcd/kubernetes-key.pem", |n| n.file(KEY).owner = [0, 0]),
        ("the user etcd cannot enter /etc/etcd", |n| n.file("/etc/etcd").mode = "700"),
        ("the user etcd cannot run /usr/bin/etcd", |n| n.file(PROGRAM).mode = "644"),
        ("the user etcd cannot write to /var/lib/etcd", |n| n.file(DATA).mode = "500"),
        ("/var/lib/etcd/db was deleted or replaced", |n| n.add("data-replaced /var/lib/etcd/db")),
        ("/var/lib/etcd was deleted or replaced", |n| n.file(DATA).is_missing = true),
        (
            "its settings need /srv, which is not the data that it has; \
             ETCD_DATA_DIR is now /srv, and was /var/lib/etcd at the start",
            |n| {
                n.edit("ETCD_DATA_DIR=/srv");
                n.file("/srv").is_missing = true;
            },
        ),
        ("systemd cannot load its unit", |n| n.add("unit LoadState=bad-setting")),
        ("/etc/jwt.pem is missing", |n| {
            n.has("ETCD_AUTH_TOKEN=jwt,priv-key=/etc/jwt.pem,ttl=1m");
            n.file("/etc/jwt.pem").is_missing = true;
        }),
        ("/etc/crl is missing", |n| {
            n.lines.extend(["argument --client-crl-file", "argument /etc/crl"].map(str::to_owned));
            n.file("/etc/crl").is_missing = true;
        }),
        ("the user etcd cannot write to /var/log", |n| {
            n.has("ETCD_LOG_OUTPUTS=stderr,/var/log/etcd.log");
            n.file("/var/log/etcd.log").is_missing = true;
        }),
        // systemd reads the settings as root, and the kernel knows better than the mode.
        ("", |n| n.file(ENV_FILE).mode = "600"),
        ("", |n| {
            n.file(CA).mode = "600";
            n.add("rights :r /etc/etcd/ca.pem");
        }),
    ]);
}

#[test]
fn only_a_new_meaning_makes_a_restart_pending() {
    assert_as_root(&[
        ("ETCD_LOG_LEVEL is now warn, and was not set at the start", |n| {
            n.edit("ETCD_LOG_LEVEL=warn");
        }),
        ("GOMEMLIMIT has changed", |n| n.edit("GOMEMLIMIT=lots")),
        ("ETCD_DISCOVERY_PASSWORD is now …, and was not set at the start", |n| {
            n.edit("ETCD_DISCOVERY_PASSWORD=hush");
        }),
        ("ETCD_INITIAL_CLUSTER_STATE is now old, and was not set at the start", |n| {
            n.edit("ETCD_INITIAL_CLUSTER_STATE=old");
        }),
        ("/etc/etcd/ca.pem has changed", |n| n.write(CA)),
        ("/usr/bin/etcd has changed", |n| n.add("program other")),
        ("/lib/systemd/system/etcd.service has changed", |n| n.write(UNIT)),
        ("/etc/systemd/system/etcd.service.d/site.conf has changed", |n| {
            n.add(&format!("unit DropInPaths={DROP_IN}"));
            n.file(DROP_IN).is_missing = true;
        }),
        ("/etc/etcd/ca.pem has changed", |n| {
            n.file(CA).changed = STARTED + 5;
            n.write("/etc/etcd");
        }),
        ("", |n| n.file(CA).changed = STARTED + 5),
        // After a chmod, another package has added its unit.
        ("?/lib/systemd/system/etcd.service", |n| {
            n.file(UNIT).changed = STARTED + 2;
            n.write("/lib/systemd/system");
        }),
        ("", |n| n.write(ENV_FILE)),
        ("", |n| n.edit("ETCD_DATA_DIR=/var/lib/etcd/")),
        ("", |n| n.edit("ETCD_INITIAL_CLUSTER_STATE=existing")),
        ("", |n| n.edit("ETCD_LOG_LEVEL=")),
        ("", |n| {
            n.running.push("ETCD_PRE_VOTE=true".to_owned());
            n.write(ENV_FILE);
        }),
        (
            "ETCD_LOG_LEVEL is now not set, and was warn at the start; \
             ?/etc/systemd/system/etcd.service.d",
            |n| {
                n.running.push("ETCD_LOG_LEVEL=warn".to_owned());
                n.write(drop_in::DIR);
            },
        ),
        // etcd has restarted since, but systemd has not read the file.
        ("/etc/systemd/system/etcd.service.d/site.conf has changed", |n| {
            n.add(&format!("unit-file {DROP_IN}"));
            n.file(DROP_IN);
        }),
        ("/lib/systemd/system/etcd.service has changed", |n| {
            n.add("unit NeedDaemonReload=yes");
            n.file("/run/systemd/generator").modified = STARTED - 9;
        }),
        // Another unit was enabled.
        ("", |n| {
            n.add("unit NeedDaemonReload=yes");
            n.file("/run/systemd/generator");
        }),
        // No restart would end a difference whose source is not a file.
        ("", |n| n.running.push("ETCD_LOG_LEVEL=warn".to_owned())),
        ("", |n| [CERT, KEY, "/bin/sh", PROGRAM].into_iter().for_each(|path| n.write(path))),
        ("", |n| {
            n.write(CA);
            n.add("text /etc/etcd/ca.pem:-----BEGIN CERTIFICATE-----");
            n.add("text /etc/etcd/ca.pem: AAAABBBB");
        }),
        // A program before etcd has written the file, during the start.
        ("", |n| (n.file(CA).modified, n.file(CA).changed) = (STARTED - 1, STARTED)),
    ]);
}

#[test]
fn a_pair_that_no_connection_has_proved_changes_together() {
    fn with_pair(node: &mut RunningNode) {
        for (name, path) in [("CERT", "/etc/client.pem"), ("KEY", "/etc/client-key.pem")] {
            node.has(&format!("ETCD_CLIENT_{name}_FILE={path}"));
            node.file(path);
        }
        node.write("/etc/client-key.pem");
    }
    assert_as_root(&[
        ("/etc/client-key.pem has changed", with_pair),
        ("", |n| {
            with_pair(n);
            n.write("/etc/client.pem");
        }),
    ]);
}

#[test]
fn what_only_root_can_tell_stays_unknown() {
    let plain = |change| answers(false, change).replace("?/usr/bin/etcd; ?/var/lib/etcd", "…");
    assert_eq!(plain(|_| {}), "…");
    assert_eq!(plain(|n| n.edit("ETCD_LOG_LEVEL=warn")), "?/etc/default/etcd; …");
    assert_eq!(plain(|n| n.file(CA).mode = "600"), "the user etcd cannot read /etc/etcd/ca.pem; …");
    let with_acl = |node: &mut RunningNode| {
        node.file(CA).mode = "640";
        node.add("acl /etc/etcd/ca.pem");
    };
    assert_eq!(plain(with_acl), "?/etc/etcd/ca.pem; …");
}

#[test]
fn a_member_that_restarts_during_the_report_has_none() {
    let output = RunningNode::new(true).output();
    assert!(StartFacts::parse(&output).is_some());
    assert_eq!(StartFacts::parse(&output.replace("start still running", "")), None);
}
