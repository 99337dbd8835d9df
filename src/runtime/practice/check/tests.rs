use super::*;

/// A computer on which every check passes. Shell functions take the place of its programs.
const COMPUTER: &str = r#"
blocks=5000000 magic=ef53 limit=128 bridged=0 rules='' routes='default via 192.0.2.1 dev eth0'
file_systems='nodev overlay\nnodev cgroup2' modules='' legacy_rules='' legacy_tables=filter missing='' conflict=''
release=bookworm machine_id=3d1219c7c4c5404aaa1f6d2a48adfda4 roots=/ users=4026531837
command() { [ "$2" != "$missing" ]; }
sed() { echo 1ffffffffff; }
unshare() { :; }
readlink() { echo "user:[$users]"; }
findmnt() { case $* in *FSROOT) echo "$roots" ;; *) echo rw ;; esac; }
stat() { if test "$3" = %t; then echo $magic; else echo "$blocks * 1000"; fi; }
cat() { case $1 in *inotify*) echo $limit ;; *) echo $bridged ;; esac; }
find() { seq 40; }
ip() { printf %s "$routes"; }
iptables_nft() { echo "$rules"; }
iptables_legacy() { echo "$legacy_rules"; }
grep() {
  for last; do :; done
  case $last in
    /proc/filesystems) printf "$file_systems\n" | env grep "$1" "$2" ;;
    */modules.dep) echo "$modules" | env grep "$1" "$2" ;;
    /etc/machine-id) echo "$machine_id" | env grep "$1" "$2" ;;
    */ip_tables_names) echo "$legacy_tables" | env grep "$1" "$2" ;;
    *) env grep "$@" ;;
  esac
}
"#;

/// The labels of the checks that fail after `change`.
fn problems(change: &str) -> Vec<String> {
    // A function's name cannot have a hyphen, and this computer's systemd must not count.
    let script = SCRIPT.replace("iptables-", "iptables_").replace("/run/systemd/system", "/none");
    let arguments = r#"set -- root /none/lab $release 5 198.18.30.0 "$conflict""#;
    let output = command::run("sh", &["-c", &[COMPUTER, change, arguments, &script].join("\n")]);
    let checks: Vec<_> = output.unwrap().lines().map(|line| parse_line(line).unwrap()).collect();
    checks.into_iter().filter(|check| check.verdict == Verdict::Wrong).map(|c| c.label).collect()
}

#[test]
fn each_obstacle_is_found_and_nothing_else() {
    let docker = "bridged=1 rules='-P FORWARD DROP'";
    let legacy = "bridged=1 legacy_rules='-P FORWARD DROP'";
    let accept = "-A FORWARD -i qrt-+ -o qrt-+ -j ACCEPT";
    let reject = "-A FORWARD -j REJECT --reject-with icmp-host-prohibited";
    let cases: [(&str, &[&str]); 24] = [
        ("", &[]),
        ("missing=apt-get blocks=0", &["system"]),
        ("machine_id=''", &["machine ID"]),
        ("machine_id='' missing=systemd-machine-id-setup", &[]),
        ("roots=/libpod_parent/libpod-1", &["container"]),
        ("users=4026532001", &["container"]),
        ("blocks=899000", &["disk"]),
        ("magic=6969", &["folder"]),
        ("file_systems='nodev cgroup2'", &["overlay"]),
        ("file_systems='nodev cgroup2' modules=kernel/fs/overlayfs/overlay.ko.xz:", &[]),
        ("file_systems='nodev overlay\\nnodev cgroup'", &["groups"]),
        ("limit=75", &[]),
        ("limit=74", &["watches"]),
        ("conflict=wg0", &["addresses"]),
        (docker, &["firewall"]),
        (&format!("{docker} bridged=0"), &[]),
        (&format!("{docker}'\n{accept}'"), &[]),
        (legacy, &["firewall"]),
        (&format!("{legacy} legacy_tables=nat"), &[]),
        (&format!("{legacy} rules='{accept}'"), &["firewall"]),
        (&format!("{legacy} {docker}"), &["firewall", "firewall"]),
        (&format!("bridged=1 rules='{reject}\n{accept}'"), &["firewall"]),
        (&format!("bridged=1 rules='{accept}\n{reject}'"), &[]),
        ("routes=''", &["network"]),
    ];

    for (change, expected) in cases {
        assert_eq!(problems(change), expected, "{change}");
    }
}

#[test]
fn machines_of_root_need_sudo() {
    assert_eq!(check_root(Mode::Sudo, true).verdict, Verdict::Warning);
    assert_eq!(check_root(Mode::Sudo, false).verdict, Verdict::Wrong);
    assert_eq!(check_root(Mode::Rootless, false).verdict, Verdict::Ok);
}

#[test]
fn only_root_installs_missing_packages() {
    assert_eq!(check_packages(Mode::Root, &[]).verdict, Verdict::Ok);
    let missing = &tools::required_tools(Mode::Rootless).take(1).collect::<Vec<_>>();
    assert_eq!(check_packages(Mode::Sudo, missing).verdict, Verdict::Warning);
    let check = check_packages(Mode::Rootless, missing);
    assert_eq!(check.verdict, Verdict::Wrong);
    assert_eq!(check.remedy, "ask an administrator to run: apt-get install mmdebstrap");
}
