//! Reads, compares and writes `/etc/default/etcd`, preserving the settings that the user added.

use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
};

use itertools::Itertools;

use super::{client_address, kept};
use crate::{
    cluster::{Address, Cluster, Member, MemberName, secret_setting::is_secret},
    logic::{
        script::{
            Script, ScriptBuilder,
            layout::{CLIENT_CA, ENV_FILE},
            task::OUTDATED,
        },
        steps::{
            NodeContext, NodeInputs, Role,
            files::{DURABLE, write_text},
        },
        survey::{
            Facts,
            observation::KnownMember,
            settings::{
                DEFAULTS_PREFIX, KEPT_LIST_PREFIX, KEY_LIST_PREFIX, MANAGED_PATTERN, READ_SETTINGS,
                is_bootstrap_setting,
            },
        },
    },
};

const INITIAL_CLUSTER: &str = "ETCD_INITIAL_CLUSTER";
const INITIAL_CLUSTER_STATE: &str = "ETCD_INITIAL_CLUSTER_STATE";
/// Precedes the settings of a member that has joined. Also used as a regular expression.
const JOINED_COMMENT: &str =
    "# Rewritten after the join, so that etcd refuses to start without its data.";

/// Returns a member's base settings, in the order that the lessons use.
pub fn settings(cluster: &Cluster, member: &Member) -> Vec<(&'static str, String)> {
    let local = format!("https://localhost:{}", crate::cluster::CLIENT_PORT);
    vec![
        ("ETCD_NAME", member.name.to_string()),
        ("ETCD_DATA_DIR", cluster.data_dir.to_string_lossy().into_owned()),
        ("ETCD_LISTEN_PEER_URLS", member.address.peer_url()),
        ("ETCD_LISTEN_CLIENT_URLS", format!("{},{local}", member.address.client_url())),
        ("ETCD_INITIAL_ADVERTISE_PEER_URLS", member.address.peer_url()),
        ("ETCD_INITIAL_CLUSTER", cluster.initial_cluster()),
        ("ETCD_INITIAL_CLUSTER_STATE", "new".to_owned()),
        ("ETCD_INITIAL_CLUSTER_TOKEN", cluster.token.to_string()),
        ("ETCD_ADVERTISE_CLIENT_URLS", member.address.client_url()),
        ("ETCD_CERT_FILE", crate::logic::script::layout::CERT.to_owned()),
        ("ETCD_KEY_FILE", crate::logic::script::layout::KEY.to_owned()),
        ("ETCD_CLIENT_CERT_AUTH", "true".to_owned()),
        ("ETCD_TRUSTED_CA_FILE", crate::logic::script::layout::CA.to_owned()),
        ("ETCD_PEER_CERT_FILE", crate::logic::script::layout::CERT.to_owned()),
        ("ETCD_PEER_KEY_FILE", crate::logic::script::layout::KEY.to_owned()),
        ("ETCD_PEER_CLIENT_CERT_AUTH", "true".to_owned()),
        ("ETCD_PEER_TRUSTED_CA_FILE", crate::logic::script::layout::CA.to_owned()),
    ]
}

/// The bootstrap settings of a member that has joined. etcd ignores them while it has data. Without
/// data, they keep it from starting as a new member and voting twice in the same term.
fn joined_settings(member: &Member) -> [(&'static str, String); 2] {
    [(INITIAL_CLUSTER, own_entry(member)), (INITIAL_CLUSTER_STATE, "existing".to_owned())]
}

/// The member's entry in `ETCD_INITIAL_CLUSTER`.
pub(crate) fn own_entry(member: &Member) -> String {
    format!("{}={}", member.name, member.address.peer_url())
}

/// A variable name and its value.
type Setting = (Cow<'static, str>, String);

/// Renders the settings as `KEY="value"` lines. Validation ensures that no value contains a quote.
pub(crate) fn content(node: &NodeContext<'_>) -> String {
    let line = |(key, value): &Setting| format!("{key}=\"{value}\"\n");
    let list =
        |prefix, names: String| if names.is_empty() { names } else { format!("{prefix}{names}\n") };
    let kept = kept::of_member(node.member, node.facts, node.inputs);
    let defaults = &node.inputs.etcd.defaults;
    let defaults = if defaults.is_empty() { String::new() } else { format!(" {defaults}") };
    let key_lists = list(KEPT_LIST_PREFIX, kept.keys().map(|key| format!(" {key}")).collect())
        + &list(DEFAULTS_PREFIX, defaults)
        + &list(
            KEY_LIST_PREFIX,
            node.inputs.etcd.variables().map(|(key, _)| format!(" {key}")).collect(),
        );
    let generated: String = generated_settings(node.cluster, node.member, node.facts, node.inputs)
        .iter()
        .map(line)
        .collect();
    generated
        + &key_lists
        + &cluster_file_settings(node.inputs).map(|setting| line(&setting)).collect::<String>()
}

fn cluster_file_settings(inputs: &NodeInputs) -> impl Iterator<Item = Setting> {
    inputs.etcd.variables().map(|(key, value)| (key.into(), value))
}

/// Settings that quorate once took from the cluster file, and that are no longer in it.
pub(crate) fn removed_keys<'a>(
    facts: &'a Facts,
    inputs: &NodeInputs,
) -> impl Iterator<Item = &'a String> {
    facts
        .set_by_file
        .iter()
        .filter(|key| !inputs.etcd.variables().any(|(wanted, _)| wanted == **key))
}

/// A regular expression for the settings managed on this node, including `[etcd.settings]`.
fn managed_pattern(facts: &Facts, inputs: &NodeInputs) -> Cow<'static, str> {
    let extra_keys: BTreeSet<_> = inputs
        .etcd
        .variables()
        .map(|(key, _)| key)
        .chain(removed_keys(facts, inputs).cloned())
        .collect();
    if extra_keys.is_empty() {
        return MANAGED_PATTERN.into();
    }
    format!("({MANAGED_PATTERN}|{})", extra_keys.into_iter().join("|")).into()
}

/// Whether a node's file differs from `[etcd.settings]`.
pub fn lacks_settings(facts: &Facts, inputs: &NodeInputs) -> bool {
    let has_prefix =
        |line: &str| facts.settings_lines.iter().any(|actual| actual.starts_with(line));
    cluster_file_settings(inputs)
        .any(|(key, value)| !facts.settings_lines.contains(&format!("{key}={value}")))
        || removed_keys(facts, inputs).any(|key| has_prefix(&format!("{key}=")))
}

/// Remembers removed settings until etcd has restarted, because a run may be interrupted before
/// that.
pub fn record_removed_keys(node: &NodeContext<'_>) -> String {
    let names: Vec<_> = removed_keys(node.facts, node.inputs).map(String::as_str).collect();
    if names.is_empty() {
        return String::new();
    }
    format!("echo {} >>{REMOVED_KEYS_FILE}\n", names.join(" "))
}

/// Lists the names of removed settings. `/run` is enough, because a reboot restarts etcd anyway.
pub(crate) const REMOVED_KEYS_FILE: &str = "/run/quorate-removed-settings";

/// All settings for a node's first start.
fn first_start_settings(
    cluster: &Cluster,
    member: &Member,
    facts: &Facts,
    inputs: &NodeInputs,
) -> Vec<Setting> {
    generated_settings(cluster, member, facts, inputs)
        .into_iter()
        .chain(cluster_file_settings(inputs))
        .collect()
}

/// The generated settings for a node's first start. A member that joins a running cluster must list
/// exactly the current members' peer URLs. etcd ignores all names in that list except its own.
fn generated_settings(
    cluster: &Cluster,
    member: &Member,
    facts: &Facts,
    inputs: &NodeInputs,
) -> Vec<Setting> {
    let mut entries: Vec<Setting> =
        settings(cluster, member).into_iter().map(|(key, value)| (key.into(), value)).collect();
    entries = with_overrides(entries, kept::of_member(member, facts, inputs));
    entries = with_keys_of_file(entries, member, inputs);

    let running = inputs.existing.as_ref().and_then(|existing| existing.members.as_ref());
    let joins = facts.data.is_none() || inputs.foreign_data(cluster, facts).is_some();
    match running {
        Some(members) if joins => with_overrides(entries, joining_settings(member, members)),
        _ => entries,
    }
}

/// Applies the keys of the cluster file that change generated settings.
fn with_keys_of_file(
    mut entries: Vec<Setting>,
    member: &Member,
    inputs: &NodeInputs,
) -> Vec<Setting> {
    if let Some(address) = member.client_address {
        for (key, value) in &mut entries {
            client_address::apply(address, key, value);
        }
    }
    if inputs.etcd.client_ca.is_some() {
        entries = with_overrides(entries, [("ETCD_TRUSTED_CA_FILE", CLIENT_CA.to_owned())]);
    }
    entries
}

/// The generated settings that a member's file should have, but does not, with their planned values.
pub fn unplanned_settings(
    cluster: &Cluster,
    member: &Member,
    inputs: &NodeInputs,
    on_node: &BTreeMap<String, String>,
) -> Vec<Setting> {
    let base = settings(cluster, member).into_iter().map(|(key, value)| (key.into(), value));
    let differs = |(key, value): &Setting| {
        let actual = on_node.get(key.as_ref()).map(|actual| normalize(key, actual));
        !is_bootstrap_setting(key) && actual != Some(normalize(key, value))
    };
    with_keys_of_file(base.collect(), member, inputs).into_iter().filter(differs).collect()
}

/// The bootstrap settings with which `member` joins a running cluster of `members`.
fn joining_settings(member: &Member, members: &[KnownMember]) -> [(&'static str, String); 2] {
    let peer_url = member.address.peer_url();
    let mut peers = members.iter().flat_map(|entry| {
        let is_this_member = entry.peer_urls.contains(&peer_url);
        let label = if is_this_member { member.name.to_string() } else { entry.id.to_string() };
        entry.peer_urls.iter().map(move |url| format!("{label}={url}"))
    });
    [(INITIAL_CLUSTER, peers.join(",")), (INITIAL_CLUSTER_STATE, "existing".to_owned())]
}

/// Returns the settings that the node's file should contain.
pub fn planned_settings(
    cluster: &Cluster,
    member: &Member,
    facts: &Facts,
    inputs: &NodeInputs,
) -> Vec<Setting> {
    let has_data = facts.data.is_some() && inputs.foreign_data(cluster, facts).is_none();
    let first = first_start_settings(cluster, member, facts, inputs);
    if has_data { with_overrides(first, joined_settings(member)) } else { first }
}

fn with_overrides(
    mut entries: Vec<Setting>,
    overrides: impl IntoIterator<Item = (&'static str, String)>,
) -> Vec<Setting> {
    for (key, value) in overrides {
        for (name, current) in &mut entries {
            if *name == key {
                current.clone_from(&value);
            }
        }
    }
    entries
}

/// Whether a node's file already has managed settings that differ from the planned ones.
pub fn differs(cluster: &Cluster, member: &Member, facts: &Facts, inputs: &NodeInputs) -> bool {
    let wanted = generated_settings(cluster, member, facts, inputs);
    let is_generated = |line: &String| {
        line.split_once('=').is_some_and(|(key, _)| wanted.iter().any(|(name, _)| *name == key))
    };

    // The settings for joining an existing cluster are rewritten each time.
    let first_start = facts.data.is_none() && inputs.existing.is_none();
    // quorate writes either of these paths, depending on `client_ca` in the cluster file. That key
    // may have been added or removed since, which is not a conflict.
    let has_own_ca = value(facts, "ETCD_TRUSTED_CA_FILE")
        .is_some_and(|path| [crate::logic::script::layout::CA, CLIENT_CA].contains(&path));
    let is_compared = |key: &str| {
        let is_own_ca = has_own_ca && key == "ETCD_TRUSTED_CA_FILE";
        first_start || !(is_bootstrap_setting(key) || is_own_ca)
    };

    facts.settings_lines.iter().any(is_generated)
        && wanted.iter().any(|(key, value)| {
            let actual = self::value(facts, key).map(|actual| normalize(key, actual));
            is_compared(key) && actual != Some(normalize(key, value))
        })
}

/// Normalizes a value, so that spellings that mean the same to etcd compare equal. `compare.sh`
/// does the same on the node.
pub(crate) fn normalize(key: &str, value: &str) -> Vec<String> {
    let value = match key {
        "ETCD_DATA_DIR" => value.trim_end_matches('/').to_owned(),
        "ETCD_LISTEN_CLIENT_URLS" => value.replace("/127.0.0.1:", "/localhost:"),
        _ if key.ends_with("_CERT_AUTH") && ["1", "t", "T", "True", "TRUE"].contains(&value) => {
            "true".to_owned()
        }
        _ => value.to_owned(),
    };
    let mut items: Vec<_> = value.split(',').map(str::to_owned).collect();
    items.sort();
    items
}

/// The address from the advertised peer URL in a node's file.
pub fn address(facts: &Facts) -> Option<Address> {
    Address::in_url(value(facts, "ETCD_INITIAL_ADVERTISE_PEER_URLS")?)
}

/// The member's name in a node's file.
pub fn name(facts: &Facts) -> Option<MemberName> {
    value(facts, "ETCD_NAME")?.parse().ok()
}

/// The value of a variable in a node's file.
pub(crate) fn value<'a>(facts: &'a Facts, key: &str) -> Option<&'a str> {
    facts.settings_lines.iter().find_map(|line| line.strip_prefix(key)?.strip_prefix('='))
}

/// Whether a node has no data although its settings show that it joined this cluster.
pub fn lost_its_data(node: &NodeContext<'_>) -> bool {
    node.facts.data.is_none() && has_joined(node.member, node.facts)
}

/// Whether a node's file has the settings that [`mark_joined`] writes.
pub(crate) fn has_joined(member: &Member, facts: &Facts) -> bool {
    let has_setting = |(key, value)| facts.settings_lines.contains(&format!("{key}={value}"));
    joined_settings(member).into_iter().all(has_setting)
}

/// Whether a node without data has to wait until the cluster adds it. No value of the bootstrap
/// settings is right until then, and `new` would let it start an empty cluster.
fn must_not_start(node: &NodeContext<'_>) -> bool {
    let is_outside = match &node.inputs.existing {
        Some(existing) => {
            existing.members.is_none()
                || !matches!(existing.role(&node.member.name), Role::Joining(_))
        }
        None => lost_its_data(node),
    };
    is_outside && node.facts.data.is_none() && node.inputs.assignment.is_none()
}

/// Defines `compare_settings LABEL`, which compares the settings on standard input with the planned
/// ones. It prints each mismatch after the label, and fails. Keys `overridden` by another file are
/// skipped.
pub(crate) fn compare_function(node: &NodeContext<'_>, overridden: &[String]) -> ScriptBuilder {
    let wanted: Vec<_> = first_start_settings(node.cluster, node.member, node.facts, node.inputs)
        .into_iter()
        .filter(|(key, _)| !overridden.iter().any(|other| other == key))
        .filter(|(key, _)| !(key.starts_with(INITIAL_CLUSTER) && must_not_start(node)))
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    let removed: Vec<_> = removed_keys(node.facts, node.inputs).map(String::as_str).collect();
    Script::builder()
        .var("wanted", wanted.join("\n"))
        .var("data", node.cluster.data_dir.display())
        .var("removed_keys", removed.join(" "))
        .include(include_str!("env_file/compare.sh"))
}

/// Returns a probe that fails unless the file has the planned settings.
pub(crate) fn probe_planned(node: &NodeContext<'_>) -> ScriptBuilder {
    compare_function(node, &[])
        .include(READ_SETTINGS)
        .line(format!("read_settings {ENV_FILE} | compare_settings 'is:        '"))
}

/// Defines `other_lines`, which prints the file's comments and the user's own settings.
fn unmanaged_lines(facts: &Facts, inputs: &NodeInputs) -> ScriptBuilder {
    let pattern = managed_pattern(facts, inputs);
    let lists = [
        (pattern != MANAGED_PATTERN || !facts.kept_keys.is_empty()).then_some(KEY_LIST_PREFIX),
        (!facts.kept_keys.is_empty()).then_some(KEPT_LIST_PREFIX),
        (facts.defaults.is_some() || !inputs.etcd.defaults.is_empty()).then_some(DEFAULTS_PREFIX),
    ];
    let lists = lists.into_iter().flatten().join("|^");
    other_lines(&pattern, &lists)
}

fn other_lines(managed: &str, key_list: &str) -> ScriptBuilder {
    let variables = Script::builder().var("managed", managed).var("key_list", key_list);
    variables.var("joined_comment", JOINED_COMMENT).include(include_str!("env_file/other_lines.sh"))
}

/// The file's mode. `status` compares the settings without root, so only a secret closes the file.
pub(crate) fn mode(node: &NodeContext<'_>) -> &'static str {
    let running = node.facts.process.iter().flat_map(|process| &process.settings);
    let written = node.facts.settings_lines.iter().filter_map(|line| line.split_once('='));
    // The node's own settings count, because the file keeps the lines that the user has added.
    let mut present = running.map(|(name, value)| (name.as_str(), value.as_str())).chain(written);
    let has_secret = node.files.etcd.secret_flags().next().is_some()
        || present.any(|(name, value)| is_secret(name, value));
    if has_secret { "0600" } else { "0644" }
}

/// Returns a script that writes the managed settings to `temp`, followed by the user's lines.
pub(crate) fn write_script(node: &NodeContext<'_>, temp: &str) -> ScriptBuilder {
    write_managed(node, temp)
        .include(unmanaged_lines(node.facts, node.inputs))
        .include(include_str!("env_file/keep_other_lines.sh"))
}

/// Turns the settings in `$temp` into those of a member that has joined.
pub(crate) const SET_JOINED: &str = include_str!("env_file/set_joined.sh");

/// Returns a script that writes only the managed settings to `temp`, and sets `$temp`.
pub(crate) fn write_managed(node: &NodeContext<'_>, temp: &str) -> ScriptBuilder {
    Script::builder()
        .line(format!("temp={temp}"))
        .include(write_text(&content(node), r#""$temp""#, mode(node)))
        .var("data", node.moves_data_from().unwrap_or(&node.cluster.data_dir).display())
        .var("own_entry", own_entry(node.member))
        .var("joined_comment", JOINED_COMMENT)
        .line("# A member that has data must never start as a new one again.")
        .line(r#"[ ! -d "$data/member/wal" ] ||"#)
        .include(SET_JOINED)
}

/// Returns a probe that exits with [`OUTDATED`] if the member could still bootstrap a new cluster.
pub fn probe_joined(member: &Member) -> String {
    let variables = Script::builder().var("own_entry", own_entry(member)).var("outdated", OUTDATED);
    variables.include(READ_SETTINGS).include(include_str!("env_file/probe_joined.sh")).into()
}

/// Returns a script that records in the settings that the member has joined.
pub fn mark_joined(member: &Member) -> String {
    other_lines("ETCD_INITIAL_CLUSTER(_STATE)?", "")
        .var("own_entry", own_entry(member))
        .include(DURABLE)
        .include(include_str!("env_file/mark_joined.sh"))
        .into()
}

/// Returns a script that removes the managed settings and keeps a dated copy of the file.
pub fn remove_managed(facts: &Facts, inputs: &NodeInputs) -> String {
    unmanaged_lines(facts, inputs)
        .include(DURABLE)
        .include(include_str!("env_file/remove_managed.sh"))
        .into()
}

/// Returns a probe that fails if the file contains managed settings.
pub fn probe_unconfigured(facts: &Facts, inputs: &NodeInputs) -> String {
    let pattern = managed_pattern(facts, inputs);
    format!(
        "[ ! -e {ENV_FILE} ] || ! grep -qE '^[[:space:]]*{pattern}[[:space:]]*=' {ENV_FILE} || {{ echo '{ENV_FILE} has settings'; exit 1; }}\n"
    )
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::PermissionsExt, path::PathBuf, sync::Arc};

    use super::*;
    use crate::{
        cluster::{ClusterId, MemberId, file::tests::lab},
        logic::{
            script::node_shell,
            steps::{ExistingCluster, NodeFiles},
            survey::{
                observation::KnownMember,
                settings::{expand, parse_key_list},
            },
        },
    };

    /// A temporary settings file and data directory, for running scripts in a real shell.
    struct Node {
        dir: tempfile::TempDir,
        cluster: Cluster,
        files: NodeFiles,
        facts: Facts,
        inputs: NodeInputs,
    }

    impl Node {
        fn new(file: &str) -> Self {
            let dir = tempfile::tempdir().unwrap();
            fs::write(dir.path().join("etcd"), file).unwrap();
            let cluster = Cluster { data_dir: dir.path().join("data"), ..lab() };
            let files = NodeFiles::placeholder(PathBuf::new(), Arc::default());
            Self { dir, cluster, files, facts: Facts::default(), inputs: NodeInputs::default() }
        }

        fn context(&self) -> NodeContext<'_> {
            let member = &self.cluster.members[0];
            NodeContext {
                cluster: &self.cluster,
                member,
                files: &self.files,
                facts: &self.facts,
                inputs: &self.inputs,
            }
        }

        fn create_data(&self) {
            fs::create_dir_all(self.cluster.data_dir.join("member/wal")).unwrap();
        }

        fn file(&self) -> String {
            fs::read_to_string(self.dir.path().join("etcd")).unwrap()
        }

        fn run(&self, script: &str) -> (i32, String) {
            let path = |name: &str| self.dir.path().join(name).display().to_string();
            let script = script
                .replace(ENV_FILE, &path("etcd"))
                .replace("/etc/default/.etcd", &path(".etcd"))
                // Only root can give a file to that group.
                .replace("install -g root", "install");
            let out = node_shell().args(["-c", &script]).output().unwrap();
            assert!(out.stderr.is_empty(), "{out:?}\n{script}");
            (out.status.code().unwrap(), String::from_utf8(out.stdout).unwrap())
        }

        fn differs(&self) -> (i32, String) {
            let compare = String::from(compare_function(&self.context(), &[]));
            self.run(&format!(
                "{compare}{READ_SETTINGS}read_settings {ENV_FILE} | compare_settings 'is: '"
            ))
        }

        fn write(&self) {
            let script = String::from(write_script(&self.context(), "/etc/default/.etcd.new"));
            assert_eq!(self.run(&format!("{script}mv /etc/default/.etcd.new {ENV_FILE}\n")).0, 0);
        }
    }

    #[test]
    fn a_member_that_has_lost_its_data_is_not_told_to_start_a_new_cluster() {
        let mut node = Node::new("");
        node.create_data();
        node.write();
        fs::remove_dir_all(&node.cluster.data_dir).unwrap();
        assert!(node.differs().1.contains("should be: ETCD_INITIAL_CLUSTER_STATE=new"));
        // With a quorum, and without one.
        for members in [Some(Vec::new()), None] {
            let roles = [(node.cluster.members[0].name.clone(), Role::Lost(MemberId(1)))].into();
            let existing =
                ExistingCluster { id: ClusterId(1), members, roles, kept: <_>::default() };
            node.inputs.existing = Some(Arc::new(existing));
            assert_eq!(node.differs(), (0, String::new()));
        }
    }

    #[test]
    fn promise_6_only_root_can_read_settings_that_have_a_secret() {
        let mut node = Node::new("");
        node.facts.settings_lines = vec!["ETCD_INITIAL_CLUSTER_TOKEN=etcd-cluster-0".into()];
        assert_eq!(mode(&node.context()), "0644");
        node.facts.settings_lines.push("ETCD_DISCOVERY_PROXY=http://jo:sesame@proxy".into());
        assert_eq!(mode(&node.context()), "0600");

        let mut node = Node::new("");
        let settings = &mut Arc::make_mut(&mut node.files.etcd).settings;
        settings.insert("discovery-password".into(), "sesame".into());
        assert_eq!(mode(&node.context()), "0600");
    }

    #[test]
    fn marking_a_member_as_joined_and_resetting_it_keep_the_mode() {
        for bits in [0o600, 0o644] {
            let node = Node::new("ETCD_DISCOVERY_PASSWORD=sesame\n");
            let path = node.dir.path().join("etcd");
            fs::set_permissions(&path, fs::Permissions::from_mode(bits)).unwrap();
            let member = &node.cluster.members[0];
            for script in [mark_joined(member), remove_managed(&node.facts, &node.inputs)] {
                assert_eq!(node.run(&script).0, 0);
                assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, bits);
            }
        }
    }

    #[test]
    fn the_pattern_covers_the_written_and_the_dangerous_settings() {
        let cluster = lab();
        let keys = settings(&cluster, &cluster.members[0]).into_iter().map(|(key, _)| key);
        let dangerous =
            ["ETCD_FORCE_NEW_CLUSTER", "ETCD_CONFIG_FILE", "ETCD_DISCOVERY", "ETCD_DISCOVERY_SRV"];
        assert_eq!(
            expand(MANAGED_PATTERN),
            keys.chain(dangerous).map(str::to_owned).collect::<BTreeSet<_>>()
        );
    }

    /// The expected values are those of systemd 252.
    #[test]
    fn settings_are_parsed_as_systemd_parses_them() {
        for (file, expected) in [
            ("ETCD_NAME=a\n", "a"),
            ("ETCD_NAME=\"a\"  \n", "a"),
            ("  ETCD_NAME = 'a'\n", "a"),
            ("ETCD_NAME=a \t\r\n", "a"),
            ("ETCD_NAME=a,\\\nb\n", "a,b"),
            ("ETCD_NAME=\"a,\\\nb\"\n", "a,b"),
            ("ETCD_NAME=old\nETCD_NAME=a\n", "a"),
            ("# ETCD_NAME=old\n; ETCD_NAME=old\nETCD_NAME=a=b\n", "a=b"),
            ("ETCD_NAME=\n", ""),
            ("ETCD_NAME=it's\n", "it's"),
        ] {
            let read = Node::new(file).run(&format!("{READ_SETTINGS}read_settings {ENV_FILE}\n")).1;
            assert_eq!(read, format!("ETCD_NAME={expected}\n"), "{file:?}");
        }
        assert_eq!(
            Node::new("# ETCD_NAME=a\nPATH=/bin\n")
                .run(&format!("{READ_SETTINGS}read_settings {ENV_FILE}\n"))
                .1,
            ""
        );
    }

    #[test]
    fn nothing_differs_if_another_file_overrides_every_setting() {
        let node = Node::new("");
        let all = settings(&node.cluster, &node.cluster.members[0]);
        let all: Vec<_> = all.into_iter().map(|(key, _)| key.to_owned()).collect();
        let compare = String::from(compare_function(&node.context(), &all));
        let result = node.run(&format!("{compare}echo ETCD_NAME=other | compare_settings 'is: '"));
        assert_eq!(result, (0, String::new()));
    }

    #[test]
    fn user_settings_are_preserved_and_not_compared() {
        let content = "# Package's words.\nETCD_QUOTA_BACKEND_BYTES=8589934592\n\
                   ETCD_NAME='old' \\\n  still\nETCD_LISTEN_METRICS_URLS=\"http://a\"\n";
        let node = Node::new(content);
        let (status, output) = node.differs();
        assert_eq!(status, 1);
        assert!(
            output.contains("is: ETCD_NAME=") && output.contains("should be: ETCD_NAME=icc-etcd-1")
        );
        assert!(!output.contains("QUOTA"), "{output}");
        node.write();
        assert_eq!(node.differs(), (0, String::new()));
        for kept in [
            "# Package's words.",
            "ETCD_QUOTA_BACKEND_BYTES=8589934592",
            "METRICS_URLS=\"http://a\"",
        ] {
            assert!(node.file().contains(kept), "{}", node.file());
        }
        assert!(!node.file().contains("still"), "{}", node.file());
        node.run(&remove_managed(&Facts::default(), &NodeInputs::default()));
        assert_eq!(node.run(&probe_unconfigured(&Facts::default(), &NodeInputs::default())).0, 0);
        assert_eq!(node.file().lines().count(), 3, "{}", node.file());
    }

    #[test]
    fn settings_removed_from_the_cluster_file_are_removed_from_the_node() {
        let etcd_with = |settings: &[(&str, &str)]| {
            let pairs =
                settings.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
            std::sync::Arc::new(crate::cluster::Etcd {
                settings: pairs.collect(),
                ..crate::cluster::Etcd::default()
            })
        };
        let mut node = Node::new("ETCD_LOG_LEVEL=warn\nETCD_SNAPSHOT_COUNT=5\n");
        node.inputs.etcd =
            etcd_with(&[("quota-backend-bytes", "8589934592"), ("snapshot-count", "10000")]);
        let output = node.differs().1;
        assert!(
            output.contains("is: ETCD_SNAPSHOT_COUNT=5\nshould be: ETCD_SNAPSHOT_COUNT=10000\n")
        );
        node.write();
        assert_eq!(node.differs(), (0, String::new()), "{}", node.file());
        assert_eq!(node.file().matches("SNAPSHOT_COUNT=").count(), 1, "{}", node.file());

        let file = node.file();
        let mark = file
            .lines()
            .find_map(|line| line.strip_prefix("# ").filter(|l| KEY_LIST_PREFIX.contains(&l[..8])));
        node.facts.set_by_file = parse_key_list(mark.unwrap());
        node.inputs.etcd = etcd_with(&[("quota-backend-bytes", "1")]);
        let output = node.differs().1;
        assert!(
            output.contains("is: ETCD_SNAPSHOT_COUNT=10000\nshould be: no ETCD_SNAPSHOT_COUNT\n"),
            "{output}"
        );
        node.write();
        assert_eq!(node.differs(), (0, String::new()), "{}", node.file());
        let last = "# Set by the cluster file: ETCD_QUOTA_BACKEND_BYTES\n\
                    ETCD_QUOTA_BACKEND_BYTES=\"1\"\nETCD_LOG_LEVEL=warn\n";
        assert!(node.file().ends_with(last), "{}", node.file());
        node.run(&remove_managed(&node.facts, &node.inputs));
        assert_eq!(node.file(), "ETCD_LOG_LEVEL=warn\n");
    }

    #[test]
    fn once_it_has_data_a_member_never_starts_as_a_new_one() {
        let node = Node::new("");
        let member = &node.cluster.members[0];
        node.write();
        assert!(node.file().contains("ETCD_INITIAL_CLUSTER_STATE=\"new\""));
        assert_eq!(node.run(&probe_joined(member)).0, OUTDATED);
        node.create_data();
        node.run(&mark_joined(member));
        assert_eq!(node.run(&probe_joined(member)), (0, String::new()));
        assert_eq!(node.differs(), (0, String::new()));
        assert_eq!(node.file().lines().count(), 18);
        // Rewriting the file keeps the member marked as joined.
        node.write();
        assert_eq!(node.run(&probe_joined(member)), (0, String::new()));
        // Without data, the bootstrap settings are compared again.
        fs::remove_dir_all(&node.cluster.data_dir).unwrap();
        let output = node.differs().1;
        assert!(output.contains("is: ETCD_INITIAL_CLUSTER_STATE=existing"), "{output}");
    }

    #[test]
    fn other_spellings_of_a_value_are_accepted_by_the_probe_and_by_preflight() {
        for (key, old, new, is_same) in [
            ("ETCD_CLIENT_CERT_AUTH", "true", "1", true),
            ("ETCD_CLIENT_CERT_AUTH", "true", "yes", false),
            ("ETCD_DATA_DIR", "/data", "/data/", true),
            ("ETCD_LISTEN_CLIENT_URLS", "localhost", "127.0.0.1", true),
            ("ETCD_LISTEN_CLIENT_URLS", "localhost", "0.0.0.0", false),
            (INITIAL_CLUSTER, "", "", true),
            (INITIAL_CLUSTER, "icc-etcd-2", "other", false),
        ] {
            let mut node = Node::new("");
            for (variable, value) in settings(&node.cluster, &node.cluster.members[0]) {
                let value = if variable == key { value.replace(old, new) } else { value };
                let reversed: Vec<_> = value.rsplit(',').collect();
                node.facts.settings_lines.push(format!("{variable}={}", reversed.join(",")));
            }
            fs::write(node.dir.path().join("etcd"), node.facts.settings_lines.join("\n")).unwrap();
            assert_eq!(node.differs().0 == 0, is_same, "{key} {new}");
            let member = &node.cluster.members[0];
            assert_eq!(
                differs(&node.cluster, member, &node.facts, &node.inputs),
                !is_same,
                "{new}"
            );
        }
    }

    /// With this flag, etcd would remove all other members at its next start.
    #[test]
    fn a_leftover_force_flag_is_reported_and_removed() {
        let node = Node::new("");
        node.write();
        fs::write(node.dir.path().join("etcd"), node.file() + "ETCD_FORCE_NEW_CLUSTER='true'\n")
            .unwrap();
        let (status, output) = node.differs();
        assert_eq!(status, 1);
        assert_eq!(
            output,
            "is: ETCD_FORCE_NEW_CLUSTER=true\nshould be: no ETCD_FORCE_NEW_CLUSTER\n"
        );
        node.write();
        assert_eq!(node.differs(), (0, String::new()));
    }

    #[test]
    fn a_member_that_joins_names_itself_and_the_others_by_id() {
        let cluster = lab();
        let known = |id: u64, index: usize| KnownMember {
            id: MemberId(id),
            name: String::new(),
            peer_urls: vec![cluster.members[index].address.peer_url()],
            client_urls: Vec::new(),
            learner: false,
        };
        let existing = ExistingCluster {
            id: ClusterId(1),
            members: Some(vec![known(10, 0), known(11, 1)]),
            roles: [].into(),
            kept: [].into(),
        };
        let inputs = NodeInputs { existing: Some(Arc::new(existing)), ..NodeInputs::default() };
        let settings =
            generated_settings(&cluster, &cluster.members[1], &Facts::default(), &inputs);
        let (_, members) = settings.iter().find(|(key, _)| key == INITIAL_CLUSTER).unwrap();
        let [first, second] = [0, 1].map(|index| cluster.members[index].address.peer_url());
        assert_eq!(
            *members,
            format!("{}={first},{}={second}", MemberId(10), cluster.members[1].name)
        );
    }
}
