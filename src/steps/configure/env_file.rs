//! `/etc/default/etcd`: etcd's settings, and the user's own.

use std::{borrow::Cow, collections::BTreeSet, sync::LazyLock};

use super::data_dir;
use crate::{
    cluster::{Address, Cluster, Member, MemberName},
    steps::{
        Facts, NodeContext,
        certificates::CLIENT_CA,
        task::{
            OUTDATED,
            script::{fill, here_doc},
        },
    },
};

/// Where the unit's `EnvironmentFile=` points (Debian's `etcd.service`).
pub const PATH: &str = "/etc/default/etcd";

/// The settings that quorate writes, as a regular expression. All others are the user's own, except
/// for those that would make etcd ignore ours, or remove the other members at its next start.
pub(crate) const OURS: &str = "ETCD_(NAME|DATA_DIR|LISTEN_(PEER|CLIENT)_URLS|ADVERTISE_CLIENT_URLS\
                    |INITIAL_(ADVERTISE_PEER_URLS|CLUSTER|CLUSTER_STATE|CLUSTER_TOKEN)\
                    |(PEER_)?(CERT_FILE|KEY_FILE|CLIENT_CERT_AUTH|TRUSTED_CA_FILE)\
                    |FORCE_NEW_CLUSTER|CONFIG_FILE|DISCOVERY|DISCOVERY_SRV)";

/// Whether a variable matches [`OURS`].
pub(crate) fn is_ours(variable: &str) -> bool {
    static NAMES: LazyLock<BTreeSet<String>> = LazyLock::new(|| expand(OURS));
    NAMES.contains(variable) || first_start_only(variable)
}

/// Lists the strings that a regular expression matches. Supports only `(a|b)` and `(a)?`.
fn expand(pattern: &str) -> BTreeSet<String> {
    let innermost =
        pattern.split_once(')').and_then(|(head, tail)| Some((head.rsplit_once('(')?, tail)));
    let Some(((prefix, group), tail)) = innermost else { return [pattern.to_owned()].into() };
    let choices = group.split('|').chain(tail.starts_with('?').then_some(""));
    let suffix = tail.trim_start_matches('?');
    choices.flat_map(|choice| expand(&format!("{prefix}{choice}{suffix}"))).collect()
}

/// The line before what comes from `[etcd.settings]` names it: a key that is later taken out of the
/// cluster file is taken out here too, and all others stay.
pub const MARK: &str = "# Set by the cluster file:";

const MEMBERS: &str = "ETCD_INITIAL_CLUSTER";
const STATE: &str = "ETCD_INITIAL_CLUSTER_STATE";

/// Prints the `ETCD_` settings of the files named after it, as systemd reads them (systemd.exec(5),
/// `EnvironmentFile=`): without quotes, continued lines as one, the last value of each.
pub const READ: &str = include_str!("env_file/read.sh").trim_ascii_end();

/// etcd's settings for a member, in the lab's order.
#[must_use]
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
        ("ETCD_CERT_FILE", crate::steps::certificates::CERT.to_owned()),
        ("ETCD_KEY_FILE", crate::steps::certificates::KEY.to_owned()),
        ("ETCD_CLIENT_CERT_AUTH", "true".to_owned()),
        ("ETCD_TRUSTED_CA_FILE", crate::steps::certificates::CA.to_owned()),
        ("ETCD_PEER_CERT_FILE", crate::steps::certificates::CERT.to_owned()),
        ("ETCD_PEER_KEY_FILE", crate::steps::certificates::KEY.to_owned()),
        ("ETCD_PEER_CLIENT_CERT_AUTH", "true".to_owned()),
        ("ETCD_PEER_TRUSTED_CA_FILE", crate::steps::certificates::CA.to_owned()),
    ]
}

/// What a member's settings say once it has joined. With its data, etcd ignores both. Without, it
/// refuses to start: as a new member, it would vote again on what it has forgotten.
fn joined(member: &Member) -> [(&'static str, String); 2] {
    [
        (MEMBERS, format!("{}={}", member.name, member.address.peer_url())),
        (STATE, "existing".to_owned()),
    ]
}

/// Whether only an etcd without data reads that setting.
pub(crate) fn first_start_only(key: &str) -> bool {
    key.starts_with("ETCD_INITIAL_CLUSTER")
}

/// A setting and its value.
type Setting = (Cow<'static, str>, String);

/// The file's lines, quoted as the lab quotes them. No value can hold a quote: the types of a
/// cluster do not allow it.
fn content(node: &NodeContext<'_>) -> String {
    let line = |(key, value): &Setting| format!("{key}=\"{value}\"\n");
    let names: String = node.facts.etcd.variables().map(|(key, _)| format!(" {key}")).collect();
    let mark = if names.is_empty() { names } else { format!("{MARK}{names}\n") };
    let own: String =
        own_settings(node.cluster, node.member, node.facts).iter().map(line).collect();
    own + &mark + &from_file(node.facts).map(|setting| line(&setting)).collect::<String>()
}

/// The names in a [`MARK`] line, without its `#`.
pub(crate) fn marked(line: &str) -> BTreeSet<String> {
    let plain = |c: char| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_';
    let names = line.split(' ').filter(|word| word.starts_with("ETCD_") && word.chars().all(plain));
    names.map(str::to_owned).collect()
}

fn from_file(facts: &Facts) -> impl Iterator<Item = Setting> {
    facts.etcd.variables().map(|(key, value)| (key.into(), value.to_owned()))
}

/// Settings that quorate once took from the cluster file, and that are no longer in it.
pub(crate) fn dropped(facts: &Facts) -> impl Iterator<Item = &String> {
    facts
        .set_by_file
        .iter()
        .filter(|key| !facts.etcd.variables().any(|(wanted, _)| wanted == **key))
}

/// The settings that are quorate's on that node, as a regular expression.
fn ours(facts: &Facts) -> Cow<'static, str> {
    let more: BTreeSet<_> =
        facts.etcd.variables().map(|(key, _)| key).chain(dropped(facts).cloned()).collect();
    if more.is_empty() {
        return OURS.into();
    }
    format!("({OURS}|{})", more.into_iter().collect::<Vec<_>>().join("|")).into()
}

/// Whether a node's file differs from `[etcd.settings]`.
#[must_use]
pub fn lacks_settings(facts: &Facts) -> bool {
    let has = |line: &str| facts.settings_lines.iter().any(|is| is.starts_with(line));
    from_file(facts).any(|(key, value)| !facts.settings_lines.contains(&format!("{key}={value}")))
        || dropped(facts).any(|key| has(&format!("{key}=")))
}

/// Remembers removed settings until etcd has restarted, because a run may be interrupted before that.
#[must_use]
pub fn note_removed(facts: &Facts) -> String {
    let names: Vec<_> = dropped(facts).map(String::as_str).collect();
    if names.is_empty() {
        return String::new();
    }
    format!("echo {} >>{REMOVED}\n", names.join(" "))
}

/// The names of removed settings. After a reboot, etcd has restarted anyway.
const REMOVED: &str = "/run/quorate-removed-settings";

/// Exits if `$MainPID` still runs with a removed setting.
#[must_use]
pub fn runs_with_removed() -> String {
    format!(
        r#"for key in $(cat {REMOVED} 2>/dev/null); do
  ! grep -qz "^$key=" "/proc/$MainPID/environ" || grep -q "^$key=" {PATH} ||
    {{ echo "etcd still runs with $key"; exit 1; }}
done
"#
    )
}

/// All settings for a node's first start.
fn first_start(cluster: &Cluster, member: &Member, facts: &Facts) -> Vec<Setting> {
    own_settings(cluster, member, facts).into_iter().chain(from_file(facts)).collect()
}

/// The settings that quorate makes for a node's first start. A member that joins a running cluster names exactly those
/// that are in it, by their peer URLs; of the labels, only its own counts.
fn own_settings(cluster: &Cluster, member: &Member, facts: &Facts) -> Vec<Setting> {
    let mut all: Vec<Setting> =
        settings(cluster, member).into_iter().map(|(key, value)| (key.into(), value)).collect();
    if facts.etcd.client_ca.is_some() {
        let clients = all.iter_mut().filter(|(key, _)| key == "ETCD_TRUSTED_CA_FILE");
        clients.for_each(|(_, value)| CLIENT_CA.clone_into(value));
    }
    let running = facts.existing.as_ref().and_then(|existing| existing.members.as_ref());
    let joins = facts.data.is_none() || facts.foreign_data(cluster).is_some();
    let Some(members) = running.filter(|_| joins) else { return all };
    let own = member.address.peer_url();
    let entries = members.iter().flat_map(|known| {
        let own = known.peer_urls.contains(&own);
        let label = if own { member.name.to_string() } else { known.id.to_string() };
        known.peer_urls.iter().map(move |url| format!("{label}={url}"))
    });
    let members = entries.collect::<Vec<_>>().join(",");
    with(all, [(MEMBERS, members), (STATE, "existing".to_owned())])
}

/// The settings as they are written on that node.
#[must_use]
pub fn planned(cluster: &Cluster, member: &Member, facts: &Facts) -> Vec<Setting> {
    let has_data = facts.data.is_some() && facts.foreign_data(cluster).is_none();
    let first = first_start(cluster, member, facts);
    if has_data { with(first, joined(member)) } else { first }
}

fn with(mut all: Vec<Setting>, new: [(&'static str, String); 2]) -> Vec<Setting> {
    for (key, value) in new {
        all.iter_mut().filter(|(known, _)| *known == key).for_each(|(_, v)| v.clone_from(&value));
    }
    all
}

/// Whether a node's file has settings that quorate would write, and they are not the planned ones.
#[must_use]
pub fn differs(cluster: &Cluster, member: &Member, facts: &Facts) -> bool {
    let wanted = own_settings(cluster, member, facts);
    let ours = |line: &String| {
        line.split_once('=').is_some_and(|(key, _)| wanted.iter().any(|(known, _)| *known == key))
    };
    // The settings for joining an existing cluster are rewritten each time.
    let first_start = facts.data.is_none() && facts.existing.is_none();
    let counts = |key: &str| first_start || !first_start_only(key);
    facts.settings_lines.iter().any(ours)
        && wanted.iter().any(|(key, value)| {
            counts(key) && !facts.settings_lines.contains(&format!("{key}={value}"))
        })
}

/// The address in a node's file, where other members called it when it was set up.
#[must_use]
pub fn address(facts: &Facts) -> Option<Address> {
    Address::in_url(value(facts, "ETCD_INITIAL_ADVERTISE_PEER_URLS")?)
}

/// The member's name in a node's file.
#[must_use]
pub fn name(facts: &Facts) -> Option<MemberName> {
    value(facts, "ETCD_NAME")?.parse().ok()
}

/// The value of a variable in a node's file.
pub(crate) fn value<'a>(facts: &'a Facts, key: &str) -> Option<&'a str> {
    facts.settings_lines.iter().find_map(|line| line.strip_prefix(key)?.strip_prefix('='))
}

/// Whether a node has joined this cluster, as its settings say, and its data is gone.
#[must_use]
pub fn lost_its_data(node: &NodeContext<'_>) -> bool {
    let says = |(key, value)| node.facts.settings_lines.contains(&format!("{key}={value}"));
    node.facts.data.is_none() && joined(node.member).into_iter().all(says)
}

/// Compares the settings on standard input with the plan's. What differs is printed after the word
/// `is`, and makes it exit 1. Keys that another file has `overridden` are left out.
#[must_use]
pub fn compared(node: &NodeContext<'_>, is: &str, overridden: &[String]) -> String {
    let wanted: String = first_start(node.cluster, node.member, node.facts)
        .into_iter()
        .filter(|(key, _)| !overridden.iter().any(|other| other == key))
        .map(|(key, value)| format!("{key}={value}\n"))
        .collect();
    let dropped: String =
        dropped(node.facts).map(|key| format!("|{}=", key.replace("ETCD_", ""))).collect();
    fill(
        include_str!("env_file/compare.sh"),
        &[
            ("LABEL", &is),
            ("HAS_LOG", &data_dir::has_log(node.cluster)),
            ("DROPPED", &dropped),
            ("WANTED", &here_doc(&wanted)),
        ],
    )
}

/// Prints the rest of the file: comments, and the user's own settings.
#[must_use]
pub fn rest(facts: &Facts) -> String {
    let ours = ours(facts);
    let mark = if ours == OURS { String::new() } else { format!("|^{MARK}") };
    without(&ours, &mark)
}

fn without(keys: &str, others: &str) -> String {
    format!(
        "awk -v ours='^[ \\t]*{keys}[ \\t]*={others}' \\\n\
         \x20 '!more {{ drop = $0 ~ ours }} {{ more = /\\\\$/ }} !drop' {PATH}"
    )
}

/// Writes the settings to `new`, followed by the rest of the file.
#[must_use]
pub fn written(node: &NodeContext<'_>, new: &str) -> String {
    format!(
        "{}# Comments and your own settings stay.\n[ ! -e {PATH} ] || {} >>{new}\n",
        ours_written(node, new),
        rest(node.facts),
    )
}

/// Writes only the settings that come from the cluster file to `new`.
pub(crate) fn ours_written(node: &NodeContext<'_>, new: &str) -> String {
    let [(members_key, members), (state_key, state)] = joined(node.member);
    format!(
        "cat >{new} {doc}\n\
         # A member that has data must never start as a new one again.\n\
         ! {has_log} ||\n\
         \x20 sed -i -e 's|^{members_key}=.*|{members_key}=\"{members}\"|' \\\n\
         \x20   -e 's|^{state_key}=.*|{state_key}=\"{state}\"|' {new}\n",
        doc = here_doc(&content(node)),
        has_log = data_dir::has_log(node.cluster),
    )
}

fn joined_lines(member: &Member) -> [String; 2] {
    joined(member).map(|(key, value)| format!("{key}=\"{value}\""))
}

/// Exits if the settings of a member that has joined would let it start as a new one.
#[must_use]
pub fn says_joined(member: &Member) -> String {
    let [members, state] = joined_lines(member);
    format!(
        "[ \"$(grep -cxF -e '{members}' -e '{state}' {PATH})\" = 2 ] ||\n\
         \x20 {{ echo 'without its data, this member would start as a new one'; exit {OUTDATED}; }}\n"
    )
}

/// Notes in the settings that the member has joined.
#[must_use]
pub fn say_joined(member: &Member) -> String {
    let new = "/etc/default/.etcd.new.$$";
    format!(
        "# It has joined. If it ever loses its data, it must not start as a new member.\n\
         set -e\n\
         {rest} >{new}\n\
         cat >>{new} {doc}\n\
         chmod 0644 {new}\n\
         sync {new}\n\
         mv -f {new} {PATH}\n",
        rest = without("ETCD_INITIAL_CLUSTER(_STATE)?", ""),
        doc = here_doc(&(joined_lines(member).join("\n") + "\n")),
    )
}

/// Removes our settings from the file, and keeps a dated copy.
#[must_use]
pub fn taken_back(facts: &Facts) -> String {
    let new = "/etc/default/.etcd.new.$$";
    format!(
        "set -e\n\
         {rest} >{new}\n\
         chmod 0644 {new}\n\
         {keep}mv -f {new} {PATH}\n",
        rest = rest(facts),
        keep = crate::steps::task::move_aside::keep(PATH)
    )
}

/// Exits 1 if the file contains our settings.
#[must_use]
pub fn has_none_of_ours(facts: &Facts) -> String {
    let ours = ours(facts);
    format!(
        "[ ! -e {PATH} ] || ! grep -qE '^[[:space:]]*{ours}[[:space:]]*=' {PATH} || {{ echo '{PATH} has settings'; exit 1; }}\n"
    )
}

#[cfg(test)]
mod tests {
    use std::{fs, path::PathBuf, process::Command, sync::Arc};

    use super::*;
    use crate::{
        cluster::{ClusterId, MemberId, file::tests::lab},
        event::observation::KnownMember,
        steps::{Material, reconcile::Existing},
    };

    /// A node's file and data directory, and texts that are run there by a real shell.
    struct Node {
        dir: tempfile::TempDir,
        cluster: Cluster,
        files: Material,
        facts: Facts,
    }

    impl Node {
        fn new(file: &str) -> Self {
            let dir = tempfile::tempdir().unwrap();
            fs::write(dir.path().join("etcd"), file).unwrap();
            let cluster = Cluster { data_dir: dir.path().join("data"), ..lab() };
            let files = Material::assumed(PathBuf::new(), Arc::default());
            Self { dir, cluster, files, facts: Facts::default() }
        }

        fn context(&self) -> NodeContext<'_> {
            let member = &self.cluster.members[0];
            NodeContext { cluster: &self.cluster, member, files: &self.files, facts: &self.facts }
        }

        fn has_data(&self) {
            fs::create_dir_all(self.cluster.data_dir.join("member/wal")).unwrap();
        }

        fn file(&self) -> String {
            fs::read_to_string(self.dir.path().join("etcd")).unwrap()
        }

        fn runs(&self, text: &str) -> (i32, String) {
            let at = |name: &str| self.dir.path().join(name).display().to_string();
            let text = text.replace(PATH, &at("etcd")).replace("/etc/default/.etcd", &at(".etcd"));
            let out = Command::new("/bin/sh").args(["-c", &text]).output().unwrap();
            assert!(out.stderr.is_empty(), "{out:?}\n{text}");
            (out.status.code().unwrap(), String::from_utf8(out.stdout).unwrap())
        }

        fn differs(&self) -> (i32, String) {
            let compared = compared(&self.context(), "is: ", &[]);
            self.runs(&format!("{READ} {PATH} | {compared}"))
        }

        fn write(&self) {
            let text = written(&self.context(), "/etc/default/.etcd.new");
            assert_eq!(self.runs(&format!("{text}mv /etc/default/.etcd.new {PATH}\n")).0, 0);
        }
    }

    #[test]
    fn the_pattern_covers_the_written_and_the_dangerous_settings() {
        let cluster = lab();
        let keys = settings(&cluster, &cluster.members[0]).into_iter().map(|(key, _)| key);
        let dangerous =
            ["ETCD_FORCE_NEW_CLUSTER", "ETCD_CONFIG_FILE", "ETCD_DISCOVERY", "ETCD_DISCOVERY_SRV"];
        assert_eq!(expand(OURS), keys.chain(dangerous).map(str::to_owned).collect::<BTreeSet<_>>());
    }

    /// Each as systemd 252 reads it.
    #[test]
    fn settings_mean_what_systemd_takes_them_to_mean() {
        for (file, means) in [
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
            let read = Node::new(file).runs(&format!("{READ} {PATH}\n")).1;
            assert_eq!(read, format!("ETCD_NAME={means}\n"), "{file:?}");
        }
        assert_eq!(Node::new("# ETCD_NAME=a\nPATH=/bin\n").runs(&format!("{READ} {PATH}\n")).1, "");
    }

    #[test]
    fn a_persons_own_settings_survive_and_are_no_difference() {
        let own = "# Package's words.\nETCD_QUOTA_BACKEND_BYTES=8589934592\n\
                   ETCD_NAME='old' \\\n  still\nETCD_LISTEN_METRICS_URLS=\"http://a\"\n";
        let node = Node::new(own);
        let (status, said) = node.differs();
        assert_eq!(status, 1);
        assert!(
            said.contains("is: ETCD_NAME=") && said.contains("should be: ETCD_NAME=icc-etcd-1")
        );
        assert!(!said.contains("QUOTA"), "{said}");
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
        node.runs(&taken_back(&Facts::default()));
        assert_eq!(node.runs(&has_none_of_ours(&Facts::default())).0, 0);
        assert_eq!(node.file().lines().count(), 3, "{}", node.file());
    }

    #[test]
    fn what_leaves_the_cluster_file_leaves_the_node_and_own_settings_stay() {
        let wanting = |settings: &[(&str, &str)]| {
            let pairs =
                settings.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
            std::sync::Arc::new(crate::cluster::Etcd {
                settings: pairs.collect(),
                ..crate::cluster::Etcd::default()
            })
        };
        let mut node = Node::new("ETCD_LOG_LEVEL=warn\nETCD_SNAPSHOT_COUNT=5\n");
        node.facts = Facts::default().wanting(&wanting(&[
            ("quota-backend-bytes", "8589934592"),
            ("snapshot-count", "10000"),
        ]));
        let said = node.differs().1;
        assert!(said.contains("is: ETCD_SNAPSHOT_COUNT=5\nshould be: ETCD_SNAPSHOT_COUNT=10000\n"));
        node.write();
        assert_eq!(node.differs(), (0, String::new()), "{}", node.file());
        assert_eq!(node.file().matches("SNAPSHOT_COUNT=").count(), 1, "{}", node.file());

        let file = node.file();
        let mark = file
            .lines()
            .find_map(|line| line.strip_prefix("# ").filter(|l| MARK.contains(&l[..8])));
        node.facts.set_by_file = marked(mark.unwrap());
        node.facts.etcd = wanting(&[("quota-backend-bytes", "1")]);
        let said = node.differs().1;
        assert!(
            said.contains("is: ETCD_SNAPSHOT_COUNT=10000\nshould be: no ETCD_SNAPSHOT_COUNT\n"),
            "{said}"
        );
        node.write();
        assert_eq!(node.differs(), (0, String::new()), "{}", node.file());
        let last = "# Set by the cluster file: ETCD_QUOTA_BACKEND_BYTES\n\
                    ETCD_QUOTA_BACKEND_BYTES=\"1\"\nETCD_LOG_LEVEL=warn\n";
        assert!(node.file().ends_with(last), "{}", node.file());
        node.runs(&taken_back(&node.facts));
        assert_eq!(node.file(), "ETCD_LOG_LEVEL=warn\n");
    }

    #[test]
    fn once_it_has_data_a_member_never_starts_as_a_new_one() {
        let node = Node::new("");
        let m = &node.cluster.members[0];
        node.write();
        assert!(node.file().contains("ETCD_INITIAL_CLUSTER_STATE=\"new\""));
        assert_eq!(node.runs(&says_joined(m)).0, OUTDATED);
        node.has_data();
        node.runs(&say_joined(m));
        assert_eq!(node.runs(&says_joined(m)), (0, String::new()));
        assert_eq!(node.differs(), (0, String::new()));
        assert_eq!(node.file().lines().count(), 17);
        // Whatever is the reason to write it again.
        node.write();
        assert_eq!(node.runs(&says_joined(m)), (0, String::new()));
        // Its data is gone: now they count.
        fs::remove_dir_all(&node.cluster.data_dir).unwrap();
        let said = node.differs().1;
        assert!(said.contains("is: ETCD_INITIAL_CLUSTER_STATE=existing"), "{said}");
    }

    /// It would throw out all other members at its next start.
    #[test]
    fn a_forgotten_force_flag_is_a_difference_and_is_not_kept() {
        let node = Node::new("");
        node.write();
        fs::write(node.dir.path().join("etcd"), node.file() + "ETCD_FORCE_NEW_CLUSTER='true'\n")
            .unwrap();
        let (status, said) = node.differs();
        assert_eq!(status, 1);
        assert_eq!(said, "is: ETCD_FORCE_NEW_CLUSTER=true\nshould be: no ETCD_FORCE_NEW_CLUSTER\n");
        node.write();
        assert_eq!(node.differs(), (0, String::new()));
    }

    #[test]
    fn a_member_that_joins_names_itself_and_the_others_by_id() {
        let cluster = lab();
        let known = |id: u64, at: usize| KnownMember {
            id: MemberId(id),
            name: String::new(),
            peer_urls: vec![cluster.members[at].address.peer_url()],
            client_urls: Vec::new(),
            learner: false,
        };
        let existing = Existing {
            id: ClusterId(1),
            members: Some(vec![known(10, 0), known(11, 1)]),
            roles: [].into(),
        };
        let facts = Facts { existing: Some(Arc::new(existing)), ..Facts::default() };
        let settings = own_settings(&cluster, &cluster.members[1], &facts);
        let (_, members) = settings.iter().find(|(key, _)| key == MEMBERS).unwrap();
        let [first, own] = [0, 1].map(|at| cluster.members[at].address.peer_url());
        assert_eq!(*members, format!("{}={first},{}={own}", MemberId(10), cluster.members[1].name));
    }
}
