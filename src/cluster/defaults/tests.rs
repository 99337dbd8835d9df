use super::*;

const GIB: u64 = 1 << 30;
const CURRENT: EtcdVersion = EtcdVersion::new(3, 6, 18);
const BOOKWORM: EtcdVersion = EtcdVersion::new(3, 4, 23);

/// One certificate for each list of names. The first name is the member's own.
fn certificates(is_ca_shared: bool, members: &[&str]) -> MemberCertificates {
    let names = |list: &&str| CertifiedNames {
        all: list.split(' ').map(str::to_owned).collect(),
        own: list.split(' ').next().unwrap().to_owned(),
    };
    MemberCertificates { is_ca_shared, members: members.iter().map(names).collect() }
}

fn choose(version: EtcdVersion, certificates: &MemberCertificates, on_nodes: &[&str]) -> Defaults {
    Defaults::choose(&NewCluster {
        version: Some(version),
        certificates,
        has_client_ca: certificates.is_ca_shared,
        free_bytes: Some(100 * GIB),
        backups: 7,
        flags_on_nodes: &on_nodes.iter().map(|flag| (*flag).to_owned()).collect(),
    })
}

fn standard(version: EtcdVersion) -> Defaults {
    choose(version, &MemberCertificates::default(), &[])
}

fn settings(defaults: &Defaults, in_file: &[(&str, &str)]) -> String {
    let mut settings =
        in_file.iter().map(|(flag, value)| ((*flag).to_owned(), (*value).to_owned())).collect();
    defaults.fill_in(&mut settings);
    settings.iter().map(|(flag, value)| format!("{flag}={value}")).join(" ")
}

#[test]
fn a_new_cluster_gets_each_default_that_its_etcd_has() {
    let all = |check| {
        format!(
            "auto-compaction-retention=1 {check} peer-cert-allowed-hostname=localhost \
             quota-backend-bytes=8589934592"
        )
    };
    let [gate, flag] =
        ["feature-gates=InitialCorruptCheck=true", "experimental-initial-corrupt-check=true"];
    assert_eq!(settings(&standard(CURRENT), &[]), all(gate));
    assert_eq!(settings(&standard(BOOKWORM), &[]), all(flag));
    assert_eq!(settings(&standard(BOOKWORM).for_version(CURRENT), &[]), all(gate));
    assert_eq!(
        settings(&standard(EtcdVersion::new(3, 3, 25)), &[]),
        "auto-compaction-retention=1 quota-backend-bytes=8589934592"
    );
    assert_eq!(settings(&Defaults::default(), &[]), "");
}

#[test]
fn the_file_overrides_each_default_and_keeps_the_others() {
    for (in_file, has, lacks) in [
        ((COMPACTION_FLAG, "0"), "retention=0", "retention=1"),
        ((COMPACTION_MODE_FLAG, "revision"), "mode=revision", "retention"),
        ((COMPACTION_MODE_FLAG, "periodic"), "retention=1", "revision"),
        ((PEER_NAME_FLAG, ""), "hostname= ", "localhost"),
        ((PEER_CN_FLAG, "kubernetes"), "cn=kubernetes", "hostname"),
        ((PEER_CN_FLAG, ""), "hostname=localhost", "kubernetes"),
        ((GATES_FLAG, "InitialCorruptCheck=false"), "Check=false", "Check=true"),
        ((GATES_FLAG, "Other=true"), "gates=Other=true,InitialCorruptCheck=true", "experimental"),
        ((CORRUPTION_CHECK_FLAG, "false"), "check=false", "feature-gates"),
        ((QUOTA_FLAG, "1"), "bytes=1", "8589934592"),
    ] {
        let found = settings(&standard(CURRENT), &[in_file]);
        assert!(found.contains(has) && !found.contains(lacks), "{in_file:?}: {found}");
        assert!(found.contains(QUOTA_FLAG), "{found}");
    }
}

#[test]
fn a_line_that_the_user_has_put_on_a_node_is_not_replaced() {
    let on_nodes = [COMPACTION_FLAG, GATES_FLAG, PEER_CN_FLAG, QUOTA_FLAG];
    assert!(choose(CURRENT, &MemberCertificates::default(), &on_nodes).is_empty());
    assert_eq!(choose(CURRENT, &MemberCertificates::default(), &["max-wals"]), standard(CURRENT));
}

#[test]
fn the_peer_port_accepts_localhost_only_from_the_clusters_own_ca() {
    let [with, without] = [["n1 localhost", "n2 localhost"], ["n1", "10.0.0.2"]];
    for (version, is_shared, members, expected) in [
        (CURRENT, false, with, "localhost"),
        (CURRENT, true, with, "n1,n2"),
        (CURRENT, false, without, "10.0.0.2,n1"),
        (CURRENT, true, ["n1 n2", "n2 n1"], "n1"),
        (BOOKWORM, true, with, "localhost"),
        (BOOKWORM, false, without, ""),
    ] {
        let defaults = choose(version, &certificates(is_shared, &members), &[]);
        assert_eq!(defaults.peer_name_list(), expected, "{version} {is_shared} {members:?}");
        assert_eq!(defaults.has_client_ca, is_shared);
    }
}

#[test]
fn a_restricted_peer_port_gains_the_names_of_new_members_and_an_open_one_stays_open() {
    let replaced = certificates(true, &["n1", "n3"]);
    let admit = |mut defaults: Defaults, version| {
        defaults.admit(&replaced, version);
        defaults.peer_name_list()
    };
    assert_eq!(
        admit(choose(CURRENT, &certificates(true, &["n1", "n2"]), &[]), CURRENT),
        "n1,n2,n3"
    );
    assert_eq!(admit(standard(CURRENT), CURRENT), "localhost,n1,n3");
    assert_eq!(admit(standard(BOOKWORM), BOOKWORM), "localhost");
    assert_eq!(admit(Defaults::default(), CURRENT), "");
}

#[test]
fn the_quota_and_the_backups_fit_the_disk() {
    for (free_gib, backups, mib) in
        [(2, 7, 128), (10, 7, 1024), (20, 7, 2048), (20, 0, 8192), (73, 7, 8192), (9000, 7, 8192)]
    {
        let quota = fitting_quota(free_gib * GIB, backups);
        assert_eq!(quota >> 20, mib, "{free_gib} GiB, {backups} backups");
        assert!(quota * (u64::from(backups) + 2) + LOG_BYTES <= free_gib * GIB);
    }
    assert_eq!(fitting_quota(0, 7), MIN_QUOTA_BYTES);
}

#[test]
fn the_record_keeps_its_format_and_brings_no_foreign_text_into_the_settings() {
    let record = "compaction=1 corruption-check=gate peer-names=n1,n2 quota=8589934592 \
                  client-ca=separate";
    let defaults = choose(CURRENT, &certificates(true, &["n1", "n2"]), &[]);
    assert_eq!(defaults.to_string(), record);
    assert_eq!(Defaults::parse(&format!("{record} later=1")), defaults);
    assert_eq!(Defaults::parse(&standard(BOOKWORM).to_string()), standard(BOOKWORM));

    let hostile = Defaults::parse("compaction=$(id) peer-names=a\"b,,n1 quota=-1");
    assert_eq!(hostile.to_string(), "peer-names=n1");
}
