//! `scripts/packages` with the real apt, which works in the home folder instead of this computer.

use std::{
    fs::File,
    io::{BufRead, BufReader},
    process::Stdio,
};

use rustix::fs::{FlockOperation, fcntl_lock};

use crate::computer::Computer;

/// Makes a source with one empty package, and the folders and configuration of apt and dpkg.
const PREPARE: &str = r#"set -e; umask 022; cd ~; PATH=/usr/bin:/bin
    mkdir -p source package/DEBIAN etc/apt/apt.conf.d etc/apt/preferences.d var/log/apt \
        var/lib/dpkg/updates var/lib/apt/lists/partial var/cache/apt/archives/partial
    printf '%s\n' 'Package: shellcheck' 'Version: 1' 'Architecture: all' 'Maintainer: nobody' \
        'Description: empty' >package/DEBIAN/control
    dpkg-deb --build package source/it.deb
    { cat package/DEBIAN/control; echo 'Filename: it.deb'; echo "Size: $(wc -c <source/it.deb)"
      echo "SHA256: $(sha256sum <source/it.deb | cut -c 1-64)"; } >source/Packages
    echo "deb [trusted=yes] copy:$HOME/source ./" >etc/apt/sources.list
    : >var/lib/dpkg/status
    cat >apt.conf <<END
Dir "$HOME"; Dir::State::status "$HOME/var/lib/dpkg/status"; APT::Sandbox::User "$(id -un)";
DPkg::Options { "--root=$HOME"; "--log=/dev/null"; "--force-not-root"; };
END"#;
const INSTALL: &str = "scripts/packages lint";

fn computer() -> Computer {
    let computer = Computer::debian(&[
        ("id", "echo 0"),
        ("apt-get", r#"APT_CONFIG=~/apt.conf PATH=/usr/bin:/bin exec apt-get "$@""#),
        ("dpkg-query", r#"exec /usr/bin/dpkg-query --admindir ~/var/lib/dpkg "$@""#),
    ]);
    computer.output_of(PREPARE);
    computer
}

#[track_caller]
fn assert_installed(computer: &Computer) {
    assert_eq!(
        computer.output_of("dpkg-query -W -f '${db:Status-Status}' shellcheck"),
        "installed"
    );
    assert_eq!(computer.output_of(INSTALL), "");
}

#[test]
#[ignore = "needs apt"]
fn each_lock_of_apt_is_waited_for_with_one_line() {
    for lock in ["lib/dpkg/lock-frontend", "lib/apt/lists/lock", "cache/apt/archives/lock"] {
        let computer = computer();
        let file = File::create(computer.path("var").join(lock)).unwrap();
        fcntl_lock(&file, FlockOperation::NonBlockingLockExclusive).unwrap();

        let mut script = computer.command(INSTALL).stdout(Stdio::piped()).spawn().unwrap();
        let mut lines = BufReader::new(script.stdout.take().unwrap()).lines().map(Result::unwrap);
        let note = lines.find(|line| line.starts_with("Waiting up to 15 minutes for apt"));
        drop(file);
        let rest: Vec<_> = lines.collect();

        assert!(script.wait().unwrap().success(), "{lock}");
        assert!(note.unwrap().contains(&format!("process {}", std::process::id())), "{lock}");
        assert!(rest.iter().all(|line| line.starts_with("Install")), "{lock}: {rest:?}");
        assert_installed(&computer);
    }
}

#[test]
#[ignore = "needs apt"]
fn an_apt_that_stays_busy_is_named_in_the_end() {
    let computer = computer();
    computer.write_script("bin/date", "echo $(($(cat ~/clock 2>/dev/null || echo 0) * 600))");
    computer.write_script("bin/sleep", r#"[ "$1" != 2 ] || printf 1 >>~/clock; /bin/sleep 0.1"#);
    let file = File::create(computer.path("var/lib/dpkg/lock-frontend")).unwrap();
    fcntl_lock(&file, FlockOperation::NonBlockingLockExclusive).unwrap();

    let (code, errors) = computer.run(INSTALL);
    assert!(code == 100 && errors.contains("apt is still busy after 15 minutes"), "{errors}");
}

#[test]
#[ignore = "needs apt"]
fn a_dead_source_stops_only_what_it_would_have_provided() {
    let computer = computer();
    computer.output_of(r#"echo "deb copy:$HOME/gone stable main" >>~/etc/apt/sources.list"#);
    let output = computer.output_of(INSTALL);
    assert!(output.contains("could not update every package source"), "{output}");
    assert_installed(&computer);

    let (code, errors) = computer.run("scripts/packages emulator");
    assert!(code == 100 && errors.contains("/gone stable"), "{errors}");
    assert!(errors.contains("Unable to locate package qemu-user-static"), "{errors}");
}

#[test]
#[ignore = "needs apt"]
fn working_sources_get_no_note() {
    let computer = computer();
    let output = computer.output_of(INSTALL);
    assert!(output.lines().all(|line| line.starts_with("Install")), "{output}");
    assert_installed(&computer);
}
