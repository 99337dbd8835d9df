//! Tests the error messages for invalid cluster files, and the write/read round trip.

use std::path::Path;

use proptest::prelude::*;

use super::*;
use crate::cluster::{
    Address, EtcdVersion, Purpose, application::Application, backup::Backups, etcd::Source,
};

/// The lab's cluster: the sample's members at the addresses whose IDs the lab prints, and the
/// handout's settings.
pub(crate) fn lab() -> Cluster {
    let text = SAMPLE.replace("192.0.2.", "141.22.30.");
    let cluster = Cluster::parse(&text, Path::new("/lab"), None).unwrap();
    Cluster { etcd: Arc::default(), backup: Backups::default(), ..cluster }
}

const SAMPLE: &str = include_str!("../../../tests/fixtures/cluster.toml");

fn error_message(text: &str) -> String {
    Cluster::parse(text, Path::new("/lab"), Some(Path::new("/home/kim"))).unwrap_err().to_string()
}

#[test]
fn the_sample_is_the_lab() {
    let cluster = Cluster::parse(SAMPLE, Path::new("/lab"), None).unwrap();
    assert_eq!(cluster.warnings(), Vec::<String>::new());
    assert_eq!(cluster.token.as_str(), "etcd-cluster-0");
    assert_eq!(cluster.tls.cert, Path::new("/lab/kubernetes.pem"));
    let members: Vec<_> =
        cluster.members.iter().map(|m| format!("{}={}", m.name, m.address)).collect();
    assert_eq!(members.first().unwrap(), "icc-etcd-1=192.0.2.32");
    assert_eq!(members.last().unwrap(), "icc-etcd-5=192.0.2.36");
    assert_eq!((members.len(), cluster.quorum(), cluster.tolerates()), (5, 3, 2));
}

#[test]
#[expect(clippy::too_many_lines, reason = "one row per mistake")]
fn says_the_line_what_is_wrong_and_what_would_be_right() {
    // Each case is one replacement in the sample, and the expected error message.
    let cases = [
        (
            "version = 1",
            "version = 2",
            "line 3: this quorate does not know version 2; use version = 1, or a newer quorate",
        ),
        ("version = 1", "", "version is missing at the top level; add version = 1"),
        (
            "version = 1",
            "version = \"1\"",
            "line 3: version at the top level is text; it must be a whole number",
        ),
        (
            "version = 1",
            "version = ",
            "line 3: not valid TOML: string values must be quoted, expected literal string",
        ),
        (
            "name = \"icc-etcd\" ",
            "nmae = \"icc-etcd\" ",
            "line 4: unknown key \"nmae\" at the top level; did you mean \"name\"?",
        ),
        ("name = \"icc-etcd\" ", "", "name is missing at the top level; add name = \"icc-etcd\""),
        (
            "name = \"icc-etcd\" ",
            "name = \"ICC\" ",
            "line 4: the name \"ICC\" contains 'I'; use a-z, 0-9 and '-'",
        ),
        (
            "\"etcd-cluster-0\"",
            "\"a b\"",
            "line 5: the token \"a b\" contains ' '; use letters, digits and '-', '_', '.'",
        ),
        (
            "user = \"root\"",
            "usr = \"root\"",
            "line 9: unknown key \"usr\" in [ssh]; did you mean \"user\"?",
        ),
        (
            "user = \"root\"",
            "banana = 1",
            "line 9: unknown key \"banana\" in [ssh]; use one of user, port, identity, known_hosts, jump",
        ),
        (
            "user = \"root\"",
            "user = \"-oProxyCommand=x\"",
            "line 9: the user \"-oProxyCommand=x\" starts with '-', which ssh would take as an \
             option; start with a letter",
        ),
        (
            "user = \"root\"",
            "user = \"a b\"",
            "line 9: the user \"a b\" contains ' '; use letters, digits and '.', '_', '-'",
        ),
        (
            "# port = 22",
            "port = 65536",
            "line 10: 65536 is not a port; use a number from 1 to 65535",
        ),
        ("# port = 22", "port = 0", "line 10: 0 is not a port; use a number from 1 to 65535"),
        (
            "# port = 22",
            "identity = \"~bob/key\"",
            "line 10: the path \"~bob/key\" is in another user's home; write the full path",
        ),
        ("[tls]", "[tsl]", "line 16: unknown key \"tsl\" at the top level; did you mean \"tls\"?"),
        (
            "cert = \"kubernetes.pem\"",
            "",
            "line 16: cert is missing in [tls]; add cert = \"kubernetes.pem\"",
        ),
        (
            "ca = \"ca.pem\"",
            "ca = true",
            "line 17: ca in [tls] is true or false; it must be text in quotes",
        ),
        (
            "ca = \"ca.pem\"",
            "ca = \"{member}.pem\"",
            "line 17: ca must be the same for all members; {member} works only in cert and key",
        ),
        (
            "\"/var/lib/etcd\"",
            "\"var/lib/etcd\"",
            "line 22: the data directory \"var/lib/etcd\" is not an absolute path; use one such \
             as \"/var/lib/etcd\"",
        ),
        (
            "\"/var/lib/etcd\"",
            "\"/\"",
            "line 22: the data directory \"/\" is not an absolute path; use one such as \
             \"/var/lib/etcd\"",
        ),
        (
            "\"/var/lib/etcd\"",
            "\"/my data\"",
            "line 22: the data directory \"/my data\" contains ' '; use letters, digits and '/', '.', '_', '-'",
        ),
        (
            "address = \"192.0.2.32\"",
            "adress = \"192.0.2.32\"",
            "line 34: unknown key \"adress\" in [[members]]; did you mean \"address\"?",
        ),
        (
            "address = \"192.0.2.35\"",
            "",
            "line 44: address is missing in [[members]]; add address = \"192.0.2.32\"",
        ),
        (
            "\"192.0.2.35\"",
            "\"192.0.2.352380\"",
            "line 46: the address \"192.0.2.352380\" is not an IP address; is the ':' missing \
             in 192.0.2.35:2380?",
        ),
        (
            "\"192.0.2.35\"",
            "\"192.0.2.34\"",
            "line 46: the address 192.0.2.34 is already used in line 42; each member needs its \
             own",
        ),
        (
            "\"icc-etcd-4\"",
            "\"icc-etcd-3\"",
            "line 45: the name icc-etcd-3 is already used in line 41; each member needs its own",
        ),
        (
            "\"icc-etcd-4\"",
            "4",
            "line 45: name in [[members]] is a number; it must be text in quotes",
        ),
        (
            "\"icc-etcd-4\"",
            "\"icc-etcd-4\"\nssh_host = \"a;reboot\"",
            "line 46: the host \"a;reboot\" contains ';'; use letters, digits and '.', '_', '-'",
        ),
    ];

    for (from, to, want) in cases {
        assert!(SAMPLE.contains(from), "{from}");
        assert_eq!(error_message(&SAMPLE.replacen(from, to, 1)), want);
    }
}

#[test]
fn no_members_is_refused_with_the_way_out() {
    let (head, _) = SAMPLE.split_once("[[members]]").unwrap();
    assert!(error_message(head).starts_with("members is missing at the top level; "));
    let none = head.replacen("version = 1", "version = 1\nmembers = []", 1);
    assert_eq!(
        error_message(&none),
        "line 4: no members; add at least three [[members]] tables, or better five"
    );
}

#[test]
fn a_size_that_gains_nothing_is_warned_about() {
    let (head, _) = SAMPLE.split_once("[[members]]").unwrap();
    let cases: [(usize, &[&str]); 7] = [
        (
            1,
            &["a cluster of one stops if its member fails; three members can lose one, five can \
               lose two"],
        ),
        (2, &["two members cannot lose any, just like one; three can lose one"]),
        (3, &[]),
        (4, &["4 members can lose 1, the same as 3; 5 can lose 2"]),
        (6, &["6 members can lose 2, the same as 5; 7 can lose 3"]),
        (7, &[]),
        (9, &["9 members are a lot: every write waits for 5 of them; etcd recommends 7 at most"]),
    ];
    for (size, want) in cases {
        let members: Vec<_> = (1..=size)
            .map(|n| format!("[[members]]\nname = \"n{n}\"\naddress = \"10.0.0.{n}\"\n"))
            .collect();
        let members = members.concat();
        let cluster = Cluster::parse(&format!("{head}{members}"), Path::new("/"), None).unwrap();
        assert_eq!(cluster.warnings(), want, "{size}");
    }
}

#[test]
fn paths_start_at_the_file_or_at_home() {
    let text = SAMPLE.replacen("# identity", "identity", 1).replacen("\"ca.pem\"", "\"/x/ca\"", 1);
    let at = |home| Cluster::parse(&text, Path::new("/lab"), home);
    let cluster = at(Some(Path::new("/home/kim"))).unwrap();
    assert_eq!(cluster.login.identity.unwrap(), Path::new("/home/kim/.ssh/id_ed25519"));
    assert_eq!(cluster.tls.ca, Path::new("/x/ca"));
    assert_eq!(
        at(None).unwrap_err().to_string(),
        "line 11: the path \"~/.ssh/id_ed25519\" needs a home directory, and you have none; write \
         the full path"
    );
}

#[test]
fn windows_line_ends_and_a_byte_order_mark_are_read() {
    let text = format!("\u{feff}{}", SAMPLE.replace('\n', "\r\n"));
    let cluster = |text| Cluster::parse(text, Path::new("/lab"), None).unwrap();
    assert_eq!(cluster(&text), cluster(SAMPLE));
}

#[test]
fn errors_from_copying_and_pasting_name_their_cause() {
    let address = "192.0.2.32";
    let name = "\"icc-etcd\"";
    let member = "name = \"icc-etcd-1\"";
    let with_host = |host: &str| format!("{member}\nssh_host = \"{host}\"");

    for (from, to, expected) in [
        (address, "127.0.1.1", "line 34: the address 127.0.1.1 cannot be reached"),
        (address, "192.0.2.32 ", "remove the space to get 192.0.2.32"),
        (address, "192.0.2.32\u{200b}", "remove the zero-width character (U+200B) to"),
        (address, "192.0.2.32/24", "remove \"/24\" to get 192.0.2.32"),
        (address, "https://192.0.2.32:2380", "remove \"https://\" and \":2380\" to"),
        (address, "https://[fd00::1]:2380/", "and \":2380/\" to get fd00::1"),
        (address, "root@192.0.2.32", "remove \"root@\" to"),
        (address, "192.000.002.032", "remove the leading zeros to get 192.0.2.32"),
        (member, with_host("192.0.2.32:22").as_str(), "use ssh_port = 22"),
        (member, with_host("[fd00::1]:22").as_str(), "use ssh_port = 22"),
        (member, with_host("jo@n1").as_str(), "use ssh_user"),
        (member, "", "add name = \"icc-etcd-1\""),
        (
            "version =",
            "version\u{a0}=",
            "line 3: not valid TOML: found a non-breaking space (U+00A0)",
        ),
        ("token = ", "token =\u{a0}", "non-breaking space"),
        (name, "“icc-etcd”", "use straight quotes"),
        (name, "\"icc-etcd”", "use straight quotes"),
        (name, "\"icc–etcd\"", "contains a typographic dash (U+2013)"),
        ("[[members]]", "[members]", "use [[members]]"),
        ("\"root\"", r#""LAB\jo""#, "write it twice"),
        ("\"root\"", r"'jo\'", r"contains '\\'"),
        ("\n", "\n> ", "remove the '>'"),
        ("\n", "\r", "LF or CRLF"),
        ("# A sample", "```toml\n#", "code fence"),
    ] {
        let message = error_message(&SAMPLE.replace(from, to));
        assert!(message.contains(expected), "{to}: {message}");
    }
}

#[test]
fn unusual_hosts_users_and_loopback_clusters_are_accepted() {
    let open = |text: String| Cluster::parse(&text, Path::new("/lab"), None).unwrap();
    for (host, warnings) in [("fd00::22", 0), ("::ffff:192.0.2.1", 0), ("lab:n5", 0), ("n5:22", 1)]
    {
        assert_eq!(open(format!("{SAMPLE}ssh_host = \"{host}\"")).warnings().len(), warnings);
    }
    assert_eq!(open(SAMPLE.replace("192.0.2.", "127.0.1.")).members.len(), 5);
    let cluster = open(SAMPLE.replace("root", r"LAB\\jo"));
    assert_eq!(cluster.login, Login::of(r"LAB\jo").unwrap());
    assert_eq!(open(cluster.to_toml()), cluster);
}

#[test]
fn a_file_with_every_table_is_written_without_loss() {
    let parse = |text: &str, dir| Cluster::parse(text, Path::new(dir), None);
    let text = "version = 1\nname = 'a'\ntoken = 't'\nssh = { user = 'ops', jump = 'gate' }\n\
                tls = { ca = 'ca', cert = 'cert', key = 'key', client_ca = 'clients', \
                extra_names = ['etcd.test', '::2'] }\nused_for = 'patroni'\ndisposable = true\n\
                etcd = { version = '3.6.17', settings = { max-wals = 7 } }\n\
                backup = { keep = 2 }\n\
                members = [{ name = 'n1', address = '192.0.2.1', ssh_port = 2222, \
                client_address = '2001:db8::1' }]\n";
    let cluster = parse(text, "/lab").unwrap();
    assert_eq!(cluster.etcd.client_ca.as_deref(), Some(Path::new("/lab/clients")));
    assert_eq!(cluster.purpose, Purpose::Application(Application::Patroni));
    assert_eq!(cluster.extra_names.len(), 2);
    assert_eq!((cluster.jump.as_deref(), cluster.disposable), (Some("gate"), true));
    assert_eq!(cluster.members[0].address_for_clients().to_string(), "2001:db8::1");
    assert!(parse(&text.replace("'gate'", "'-oProxyCommand=x'"), "/lab").is_err());
    assert_eq!(parse(&cluster.to_toml(), "/other"), Ok(cluster));

    let lab = parse(&text.replace("patroni", "lab"), "/lab").unwrap();
    assert_eq!(lab.purpose, Purpose::Lab);
    assert_eq!(parse(&lab.to_toml(), "/other"), Ok(lab));
}

fn name() -> impl Strategy<Value = String> {
    "[a-z0-9]([a-z0-9-]{0,12}[a-z0-9])?"
}

fn any_login() -> impl Strategy<Value = Login> {
    let path =
        || proptest::option::of("/[a-zäß \"'\\\\{}=#]{1,12}").prop_map(|p| p.map(Into::into));
    (
        proptest::option::of("[a-z][a-z0-9._-]{0,8}"),
        proptest::option::of(1..u16::MAX),
        path(),
        path(),
    )
        .prop_map(|(user, port, identity, known_hosts)| Login {
            user,
            port,
            identity,
            known_hosts,
        })
}

fn any_member(host: u8) -> impl Strategy<Value = Member> {
    (name(), any::<bool>(), any_login(), proptest::option::of("[a-z][a-z0-9.:-]{0,12}")).prop_map(
        move |(name, v6, login, ssh_host)| {
            let address = if v6 { format!("2001:db8::{host}") } else { format!("10.0.0.{host}") };
            let name = format!("n{host}-{name}").parse::<MemberName>().unwrap();
            Member { login, ssh_host, ..Member::new(name, address.parse::<Address>().unwrap()) }
        },
    )
}

proptest! {
    #[test]
    fn what_is_written_reads_back_equal(
        name in name(),
        token in "[A-Za-z0-9._-]{1,20}",
        login in any_login(),
        files in ["/[ -~]{1,20}", "/[ -~ä]{1,20}", "/[a-z]{1,9}/\\{member\\}[.]pem"],
        data_dir in "/[a-z0-9_-]{1,9}",
        members in (1_u8..8).prop_flat_map(|n| (1..=n).map(any_member).collect::<Vec<_>>()),
    ) {
        let [ca, cert, key] = files.map(std::path::PathBuf::from);
        let (name, token) = (name.parse().unwrap(), token.parse().unwrap());
        let required = Cluster::new(name, token, TlsPaths { ca, cert, key }, members);
        let cluster = Cluster { login, data_dir: data_dir.into(), ..required };
        let text = cluster.to_toml();
        let again = Cluster::parse(&text, Path::new("/elsewhere"), None);
        prop_assert_eq!(again, Ok(cluster), "{}", text);
    }

    #[test]
    fn no_text_makes_it_panic(text in "\\PC{0,80}", cut in 0..SAMPLE.len()) {
        let head = SAMPLE.get(..cut).unwrap_or(SAMPLE);
        let _ = Cluster::parse(&format!("{head}{text}"), Path::new("/"), None);
    }
}

/// The sample with these lines after `[etcd]`.
fn with_etcd(lines: &str) -> String {
    let (head, settings) = SAMPLE.split_once("[etcd.settings]").unwrap();
    let without_settings = format!("{head}{}", settings.split_once("\n\n").unwrap().1);
    without_settings.replace("[etcd]\n", &format!("[etcd]\n{lines}\n"))
}

fn etcd(lines: &str) -> Result<Etcd, String> {
    let home = Some(Path::new("/home/kim"));
    let read = Cluster::parse(&with_etcd(lines), Path::new("/lab"), home);
    read.map(|cluster| Etcd::clone(&cluster.etcd)).map_err(|error| error.to_string())
}

#[test]
fn a_release_its_source_and_its_settings_are_read_and_written_back() {
    assert_eq!(etcd(""), Ok(Etcd::safe()));
    let mut found = etcd(
        "version = \"v3.6.17\"\nsource = \"releases/\"\n\
         settings = { quota-backend-bytes = 8_589_934_592, ETCD_LOG_LEVEL = \"warn\", \
         --auto-compaction-retention = \"1h\", experimental-x = true }",
    )
    .unwrap();
    assert_eq!(found.version, Some(EtcdVersion::new(3, 6, 17)));
    assert_eq!(found.source, Source::Folder("/lab/releases/".into()));
    let variables: Vec<_> =
        found.variables().map(|(key, value)| format!("{key}={value}")).collect();
    assert_eq!(
        variables,
        [
            "ETCD_AUTO_COMPACTION_RETENTION=1h",
            "ETCD_EXPERIMENTAL_X=true",
            "ETCD_LOG_LEVEL=warn",
            "ETCD_QUOTA_BACKEND_BYTES=8589934592"
        ]
    );
    found.client_ca = Some("/lab/clients \"of\" ours.pem".into());
    for source in [found.source.clone(), Source::Upstream, Source::Mirror("http://a/{arch}".into())]
    {
        let etcd = Arc::new(Etcd { source, ..found.clone() });
        let text = Cluster { etcd: Arc::clone(&etcd), ..lab() }.to_toml();
        assert_eq!(Cluster::parse(&text, Path::new("/other"), None).unwrap().etcd, etcd, "{text}");
    }
}

#[test]
fn what_is_wrong_with_a_release_is_one_sentence() {
    for (lines, says) in [
        ("version = \"3.6\"", "\"3.6\" is not an etcd release; use one such as \"3.6.18\""),
        ("version = \"3.4.23-4+b4\"", "\"3.4.23-4+b4\" is not an etcd release"),
        ("version = 3.6", "version in [etcd] is a decimal number; it must be text in quotes"),
        (
            "source = \"ftp://a/\"",
            "the source \"ftp://a/\" is not a folder or a web address; use one such",
        ),
        ("source = \"https://a/{os}\"", "the source \"https://a/{os}\" is not a folder"),
        ("source = \"https://a/$(reboot)\"", "is not a folder or a web address"),
        (
            "settings = { name = \"a\" }",
            "name cannot be set in [etcd.settings]; use name in [[members]]",
        ),
        (
            "settings = { ETCD_DATA_DIR = \"/a\" }",
            "ETCD_DATA_DIR cannot be set in [etcd.settings]; use data_dir in [etcd]",
        ),
        (
            "settings = { ETCD_WAL_DIR = \"/a\" }",
            "ETCD_WAL_DIR in [etcd.settings] is not supported",
        ),
        (
            "settings = { listen-client-http-urls = \"https://127.0.0.1:2381\" }",
            "listen-client-http-urls in [etcd.settings] is not supported",
        ),
        (
            "settings = { log-level = [1] }",
            "log-level in [etcd.settings] is a list; it must be a text, a number",
        ),
        (
            "settings = { log-level = \"a\\nb\" }",
            "log-level in [etcd.settings] has a value with a quote",
        ),
        (
            "settings = { log-level = 1, LOG_LEVEL = 2 }",
            "LOG_LEVEL in [etcd.settings] is set twice",
        ),
    ] {
        let error = etcd(lines).unwrap_err();
        assert!(error.starts_with("line 2") && error.contains(says), "{lines}: {error}");
    }
}

#[test]
fn two_restrictions_for_peers_are_refused() {
    let with_name = |name| {
        format!(
            "settings = {{ peer-cert-allowed-hostname = 'a', peer-cert-allowed-cn = '{name}' }}"
        )
    };
    assert!(etcd(&with_name("b")).unwrap_err().contains("etcd starts with only one"));
    assert_eq!(etcd(&with_name("")).unwrap().settings.len(), 2);
}
