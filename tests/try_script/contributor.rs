//! `scripts/testing/as-root` and `scripts/deb`.

use crate::computer::{Computer, StandIn};

/// Like sudo-rs, this ignores `-E`, and passes on only the variables that `--preserve-env` names.
const SUDO_RS: StandIn<'_> = (
    "sudo",
    r#"echo "$*" >>~/calls; kept=
    while :; do
      case $1 in -E) ;; --preserve-env=*) eval "kept=\"\$kept ${1#*=}=\$${1#*=}\"" ;; *) break ;; esac
      shift
    done
    exec env -i "PATH=$PATH" $kept "$@""#,
);

/// Like cargo-deb, this takes only the binary from another target folder.
const CARGO_DEB: StandIn<'_> = (
    "cargo",
    r#"dist=${CARGO_TARGET_DIR:-target}/dist
    case $1 in
      release-file) mkdir -p "$dist" && echo 'echo "$*"' >"$dist/quorate" && chmod +x "$dist/quorate" ;;
      deb) grep -h . $(grep -o 'target/deb/[a-z.1]*' Cargo.toml) ;;
    esac"#,
);

#[test]
fn the_tests_get_their_variables_through_sudo_rs_and_no_secret_is_an_argument() {
    let computer = Computer::debian(&[SUDO_RS]);
    let output = computer.output_of(
        "QUORATE_RECORDS='my records' CARGO_MANIFEST_DIR=/src CARGO_REGISTRY_TOKEN=secret \
         PASSWORD=secret ftp_proxy=http://me:secret@127.0.0.1 \
         scripts/testing/as-root sh -c 'echo \"$QUORATE_RECORDS,$CARGO_MANIFEST_DIR,$ftp_proxy\"'",
    );
    assert_eq!(output, "my records,/src,http://me:secret@127.0.0.1\n");
    assert!(!computer.calls().contains("secret"), "{}", computer.calls());
}

#[test]
fn the_package_finds_its_files_with_any_target_folder() {
    for variable in ["", "CARGO_TARGET_DIR=~/build"] {
        let computer = Computer::debian(&[CARGO_DEB, ("cargo-deb", "")]);
        computer.write_script("my clone/scripts/packages", "");
        assert_eq!(
            computer.output_of(&format!("{variable} scripts/deb")),
            "man\ncompletions bash\ncompletions fish\ncompletions zsh\n"
        );
    }
}
