//! Members with a second address, which clients can reach and their peers cannot.

use std::{
    fs,
    net::TcpStream,
    process::{Command, Stdio},
};

use crate::{
    setup::side_ports,
    support::{
        application::{Files, SPARE},
        backup::Backup,
        client::Client,
        foreign::{AS_MEMBER, Foreign},
        import::import_arguments,
        lab::Lab,
        releases::{PREVIOUS, VERSION},
        scenario::{N1, N2, N3, Scenario},
    },
};

/// Unused in the lab's subnet, like [`Lab::other_address`].
fn third_address(lab: &Lab, node: &str) -> String {
    let address = lab.address(node);
    let (net, host) = address.rsplit_once('.').expect("an address");
    format!("{net}.2{host}")
}

/// Gives the node its client address, and no route to those of the others.
fn add_address(lab: &Lab, node: &str, address: fn(&Lab, &str) -> String) {
    let others = lab.nodes().into_iter().filter(|other| *other != node);
    let routes = others.map(|other| format!("ip route add unreachable {}\n", address(lab, other)));
    let script = format!("set -e; ip addr add {}/32 dev host0\n", address(lab, node));
    lab.run_on(node, &(script + &routes.collect::<Vec<_>>().concat()));
}

fn add_addresses(lab: &Lab, address: fn(&Lab, &str) -> String) {
    lab.nodes().into_iter().for_each(|node| add_address(lab, node, address));
}

/// Asserts that each member advertises only the address in the file and takes writes there, and that
/// quorate has nothing left to do.
#[track_caller]
fn assert_serves_clients(cluster: &Scenario<'_>) {
    let lab = cluster.lab();
    let list = cluster.post(cluster.nodes[0], "cluster/member/list", "{}").expect("the members");
    for node in &cluster.nodes {
        let address = cluster.client_address.unwrap_or(Lab::address)(lab, node);
        let urls = format!(r#""clientURLs":["https://{address}:2379"]"#);
        assert!(list.to_string().contains(&urls), "{node}: {list}");
        let prefix = format!("through-{address}-{}", cluster.revision());
        let client = Client::slow(&[address], &prefix, &[&cluster.certificates]);
        client.await_writes();
        client.finish(lab, node);
    }
    cluster.run_sparing(&cluster.nodes, &["up"]).assert_exit(0).assert_prints("No changes");
}

pub(crate) fn it_is_added_changed_and_removed_with_rolling_restarts(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let folder = cluster.renew_certificates();
    let client = cluster.client();
    let url = |address: String| format!("https://{address}:2379");
    let [primary, other, third] =
        [Lab::address, Lab::other_address, third_address].map(|of| of(lab, N1));

    cluster.client_address = Some(Lab::other_address);
    let [key, elsewhere] = ["ca-key.pem", "elsewhere"].map(|name| folder.path().join(name));
    fs::rename(&key, &elsewhere).expect("the CA's key");
    let refusal = cluster.refuses(&["up"]);
    refusal.assert_prints(&format!("{other} ({N1})")).assert_prints("quorate certs request");
    fs::rename(&elsewhere, &key).expect("the CA's key");
    cluster
        .refuses(&["up"])
        .assert_prints(&format!("{N1} does not have its client address {other}"));

    add_addresses(lab, Lab::other_address);
    add_addresses(lab, third_address);
    let mut old = primary.clone();
    for (address, new) in [
        (cluster.client_address, other),
        (Some(third_address as fn(&Lab, &str) -> String), third),
        (None, primary.clone()),
    ] {
        cluster.client_address = address;
        let (code, remark) = match address {
            Some(_) => (4, ": the client address"),
            None => (0, "This folder has changed since its last run"),
        };
        cluster
            .run(&["status"])
            .assert_exit(code)
            .assert_prints("All three members are up")
            .assert_prints(remark);

        let difference =
            format!("advertise-client-urls {} → {}", url(old.clone()), url(new.clone()));
        cluster.run(&["up"]).assert_exit(0).assert_prints(&difference);
        assert_serves_clients(&cluster);
        assert_eq!(TcpStream::connect((old.as_str(), 2379)).is_ok(), old == primary);
        cluster.run(&["status"]).assert_exit(0).assert_prints("All three members are up");
        cluster.run(&["check"]).assert_healthy();
        old = new;
    }
    cluster.assert_healthy(client);
}

pub(crate) fn it_outlives_an_exported_script_and_every_change_of_members(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    cluster.client_address = Some(Lab::other_address);
    cluster.settings = side_ports::BOTH;
    add_addresses(lab, Lab::other_address);
    cluster.nodes.push(SPARE);
    let folder = cluster.renew_certificates();
    cluster.nodes.pop();
    let plan = lab.quorate(&["plan", cluster.save()]);
    plan.assert_exit(0).assert_prints(&format!("| https://{}:2379 |", lab.other_address(N1)));
    let script = folder.path().join("cluster.sh");
    let export = lab.quorate(&["plan", cluster.save(), "--as", "sh"]);
    fs::write(&script, &export.assert_exit(0).stdout).expect("the script");
    let output = Command::new("sh").arg(&script).stdin(Stdio::null()).output().expect("sh");
    assert!(output.status.success(), "{output:?}");
    assert_serves_clients(&cluster);
    let files = Files::new("etcdctl");
    files.connect(&cluster, &[]).assert_exit(0);
    let settings = fs::read_to_string(files.folder().join("etcdctl.env")).expect("the settings");
    assert!(settings.contains(&lab.other_address(N3)) && !settings.contains(&lab.address(N3)));

    let client = cluster.client();
    lab.practice(&["new", N2, "--yes"]).assert_exit(0);
    let replace = ["replace", N2, "--accept-new-host-keys"];
    cluster.run(&replace).assert_exit(3).assert_prints("does not have its client address");
    add_address(lab, N2, Lab::other_address);
    cluster.run(&replace).assert_exit(0);
    cluster.nodes.push(SPARE);
    cluster.run(&["up"]).assert_exit(0);
    assert_serves_clients(&cluster);
    let leader = cluster.leader();
    cluster.nodes = cluster.others(leader);
    cluster.run(&["up", "--remove", leader]).assert_exit(0);
    cluster.run(&["defrag"]).assert_exit(0);
    cluster.assert_healthy(client);
}

pub(crate) fn it_outlives_an_upgrade_a_restore_and_a_recovery(lab: &Lab) {
    let mut cluster = Scenario::file_only(lab, 3);
    cluster.client_address = Some(Lab::other_address);
    cluster.settings = side_ports::BOTH;
    add_addresses(lab, Lab::other_address);
    let _folder = cluster.renew_certificates();
    for version in [PREVIOUS, VERSION] {
        cluster.version = Some(version);
        cluster.run(&["up"]).assert_exit(0);
        cluster.assert_version(version);
    }
    assert_serves_clients(&cluster);

    let backup = Backup::take(&cluster, &[]);
    cluster.run(&backup.restore_command()).assert_exit(0);
    backup.assert_restored(&cluster);
    assert_serves_clients(&cluster);

    lab.power_off(N2);
    lab.power_off(N3);
    cluster.nodes = vec![N1];
    cluster.run(&["recover", "--gone", N2, "--gone", N3]).assert_exit(0);
    assert_serves_clients(&cluster);
}

pub(crate) fn it_is_there_after_the_move_to_tls(lab: &Lab) {
    let (cluster, _) = Foreign::without_tls(lab);
    cluster.import().assert_exit(0);
    add_addresses(lab, Lab::other_address);
    let file = cluster.dir().join("cluster.toml");
    let text =
        lab.nodes().into_iter().fold(fs::read_to_string(&file).expect("a file"), |text, node| {
            let line = format!("address = \"{}\"\n", lab.address(node));
            text.replace(
                &line,
                &format!("{line}client_address = \"{}\"\n", lab.other_address(node)),
            )
        });
    fs::write(&file, text).expect("a file");
    let url = format!("https://{}:2379", lab.other_address(N1));
    let run = cluster.quorate(&["enable-tls", "prod", "--plain", "--confirm", "prod"]);
    run.assert_exit(0).assert_prints(&format!("clients connect to {url}"));
    cluster.assert_is_managed("");
    let list = cluster.etcdctl(&format!("--endpoints {url} {AS_MEMBER} member list"));
    assert!(list.contains(&url), "{list}");

    let again = cluster.dir().with_file_name("again");
    let arguments = import_arguments(lab, &again);
    cluster.quorate(&arguments.iter().map(String::as_str).collect::<Vec<_>>());
    let imported = fs::read_to_string(again.join("cluster.toml")).expect("an imported file");
    assert!(imported.contains(&format!("client_address = \"{}\"", lab.other_address(N1))));
}
