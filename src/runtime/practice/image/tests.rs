use std::{os::unix::fs::MetadataExt, process::Command};

use tempfile::TempDir;

use super::*;

/// Takes the place of `unshare --mount mmdebstrap`. Writes the sources as mmdebstrap does on Ubuntu,
/// runs the setup hook, and prints the result. Fails unless its mirror matches `$WORKING_MIRROR`.
const MMDEBSTRAP: &str = r#"
umask 077
unshare() {
  for word; do
    case $word in
      --setup-hook=*) hook=${word#*=} ;;
      --keyring=*) cp -a "${word#*=}" "${root%/*}/trusted" ;;
    esac
  done
  case $word in http:*) mirror=archive ;; *) mirror=default ;; esac
  mkdir -p "$root/etc" && mkdir "$root/etc/apt" || return
  for suite in "$release" "$release-updates" "$release-security"; do
    echo "deb [signed-by=\"/old.gpg\"] $mirror $suite main"
  done >"$root/etc/apt/sources.list"
  sh -c "$hook" hook "$root"
  cat "$root/etc/apt/sources.list"
  [ $mirror = "$WORKING_MIRROR" ]
}
"#;

struct Outcome {
    folder: TempDir,
    succeeded: bool,
    /// The sources of all attempts.
    sources: String,
}

fn run_bootstrap(release: Release, working_mirror: &str) -> Outcome {
    let folder = TempDir::with_prefix("my clone").unwrap();
    write_atomic(&folder.path().join("keyring"), KEYRING, 0o600).unwrap();

    let mut sh = Command::new("sh");
    sh.args(["-c", &format!("{MMDEBSTRAP}{BOOTSTRAP}"), "bootstrap.sh"]);
    sh.args(["root", release.code_name(), "keyring"]).env("WORKING_MIRROR", working_mirror);
    let output = sh.current_dir(&folder).output().unwrap();

    let sources = String::from_utf8(output.stdout).unwrap();
    Outcome { folder, succeeded: output.status.success(), sources }
}

#[test]
fn apt_can_read_the_included_keys_and_is_not_tied_to_this_computers() {
    let Outcome { folder, succeeded, sources } = run_bootstrap(Release::Trixie, "default");
    assert!(succeeded && sources.contains("deb default trixie-security main"), "{sources}");

    let trusted = folder.path().join("trusted");
    let keyring = trusted.join("quorate.gpg");
    assert_eq!(fs::read(&keyring).unwrap(), KEYRING);
    let modes = [trusted, keyring].map(|path| path.metadata().unwrap().mode() & 0o777);
    assert_eq!(modes, [0o755, 0o644]);
}

#[test]
fn the_included_keyring_has_the_keys_of_each_release() {
    let text = String::from_utf8_lossy(KEYRING);
    for release in ["11/bullseye", "12/bookworm", "13/trixie"] {
        assert!(text.contains(&format!("Debian Archive Automatic Signing Key ({release})")));
    }
}

#[test]
fn bullseye_has_no_security_suite_and_comes_from_the_archive_only_if_needed() {
    let default = "deb default bullseye main\n";
    let both = "deb default bullseye main\ndeb archive bullseye main\n";
    for (mirror, succeeds, sources) in
        [("default", true, default), ("archive", true, both), ("none", false, both)]
    {
        let outcome = run_bootstrap(Release::Bullseye, mirror);
        assert_eq!((outcome.succeeded, &*outcome.sources), (succeeds, sources), "{mirror}");
    }
    assert!(!run_bootstrap(Release::Bookworm, "archive").succeeded);
}
