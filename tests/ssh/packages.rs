//! The tests leave no network service on this computer. Debian enables a server when it is installed.

/// Packages that start a server, or depend on one, although their names do not end with `-server`.
const SERVERS: [&str; 12] = [
    "apache2",
    "dnsmasq",
    "dropbear",
    "etcd",
    "haproxy",
    "nginx",
    "patroni",
    "postgresql",
    "prometheus",
    "squid",
    "ssh",
    "tinyproxy",
];

#[test]
fn no_list_of_packages_has_a_server() {
    let arrays = include_str!("../../scripts/packages").split("=(").skip(1);
    let packages: Vec<_> =
        arrays.flat_map(|array| array.split_once(')').unwrap().0.split_whitespace()).collect();
    assert!(packages.contains(&"libpam-oath"), "the lists were not found: {packages:?}");

    for package in packages {
        let is_server = package.ends_with("-server") || SERVERS.contains(&package);
        assert!(!is_server, "unpack {package} instead of installing it, as scripts/sshd does");
    }
}
