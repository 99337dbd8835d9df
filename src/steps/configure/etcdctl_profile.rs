//! `etcdctl` on a node: without flags, it asks the node's own etcd, with the node's certificates.
//!
//! Nothing is exported into a person's shell: etcdctl refuses a flag whose variable is set as well,
//! and `snapshot save` takes one endpoint alone. So a function fills in what neither flags nor
//! variables say, for each call. A program of the same name does it for `sudo`, scripts and
//! `ssh NODE etcdctl`, which read no profile.

use crate::{
    cluster::{Cluster, Digest, EtcdVersion},
    event::Step,
    steps::{
        Facts, NodeContext, Script, Task,
        certificates::{CA, client_pair, open_to_all, same_content, written},
        install::tarball,
        task::{
            OUTDATED, move_aside,
            script::{fill, here_doc, quote},
        },
    },
};

/// The file with the function, for login shells.
pub const PROFILE: &str = "/etc/profile.d/etcdctl.sh";
/// The program, for everything else. It comes before `/usr/bin` in every usual `PATH`, and upgrades of
/// the package do not touch it.
const PROGRAM: &str = "/usr/local/bin/etcdctl";
/// How quorate 0.1's version of [`PROFILE`] begins, which exported variables.
const BEFORE: &str = "# etcdctl talks to the cluster ";
/// How this version begins.
const BEGINS: &str = "# etcdctl asks the etcd on this machine";

/// etcd's own etcdctl comes first in its `PATH`, so that it can never call itself.
fn program_text(cluster: &Cluster, facts: &Facts) -> String {
    let etcdctl = tarball::program(cluster, facts, "etcdctl");
    let dir = etcdctl.trim_end_matches("/etcdctl");
    format!(
        "\
#!/bin/sh
# From quorate: etcdctl as /etc/profile.d/etcdctl.sh sets it up, for sudo, ssh and scripts.
[ -x {etcdctl} ] || {{ echo 'etcdctl: {etcdctl} is not installed' >&2; exit 127; }}
PATH={dir}:$PATH
[ ! -r /etc/profile.d/etcdctl.sh ] || . /etc/profile.d/etcdctl.sh
etcdctl \"$@\"
"
    )
}

/// The content of [`PROFILE`].
#[must_use]
pub fn profile(node: &NodeContext<'_>) -> String {
    // 3.3 speaks API 2 unless told; 3.6 warns of the variable.
    let old = node
        .facts
        .installed
        .or(node.facts.offered)
        .is_some_and(|version| version < EtcdVersion::new(3, 4, 0));
    let [cert, key] = client_pair(&node.facts.etcd);
    let api = if old { "    export ETCDCTL_API=\"${ETCDCTL_API-3}\"\n" } else { "" };
    fill(
        include_str!("etcdctl_profile/profile.sh"),
        &[
            ("HEADER", &BEGINS),
            ("KEY", &key),
            ("EXPORT_API", &api),
            ("URL", &node.member.address.client_url()),
            ("CA", &CA),
            ("CERT", &cert),
        ],
    )
}

/// Whether a file at [`PROFILE`] that begins so was written by quorate, in this version or another.
#[must_use]
pub fn by_quorate(first_line: &str) -> bool {
    first_line.starts_with(BEFORE) || first_line.starts_with(BEGINS)
}

/// A condition: the file at [`PROFILE`] was written by quorate.
#[must_use]
pub fn is_ours() -> String {
    format!(
        "head -n 1 {PROFILE} 2>/dev/null | grep -q -e {} -e {}",
        quote(&format!("^{BEFORE}")),
        quote(&format!("^{BEGINS}"))
    )
}

fn program_is_ours() -> String {
    format!("sed -n 2p {PROGRAM} | grep -aq '^# From quorate'")
}

/// Writes both. If the user has their own etcdctl at `PROGRAM`, it stays in use.
#[must_use]
pub fn task(node: &NodeContext<'_>) -> Task {
    let (profile, program) = (profile(node), program_text(node.cluster, node.facts));
    let holds = fill(
        include_str!("etcdctl_profile/probe.sh"),
        &[
            ("PROFILE", &PROFILE),
            ("PROFILE_MATCHES", &same_content(PROFILE, &Digest::of(profile.as_bytes()))),
            ("PROFILE_IS_MANAGED", &is_ours()),
            ("OUTDATED", &OUTDATED),
            ("CHECK_MODE", &open_to_all(PROFILE)),
            ("WRAPPER_MATCHES", &same_content(PROGRAM, &Digest::of(program.as_bytes()))),
            ("WRAPPER", &PROGRAM),
            ("WRAPPER_IS_MANAGED", &program_is_ours()),
        ],
    );
    let file = |text: &str| {
        let doc = here_doc(text);
        move |new: &str| format!("cat >{new} {doc}\n")
    };
    let change = format!(
        "{profile}\
         [ ! -e {PROGRAM} ] || {program_ours} || exit 0\n\
         {program}",
        profile = written(PROFILE, "root:root", "0644", node.facts, file(&profile)),
        program_ours = program_is_ours(),
        program = written(PROGRAM, "root:root", "0755", node.facts, file(&program)),
    );
    let title = "Set up etcdctl";
    Task::new(Step::Configure, "etcdctl", title, Script::new(holds), Script::new(change))
        .undone_by(removed())
}

/// Removes both. The program is deleted, since nobody has written it by hand.
fn removed() -> String {
    format!(
        "{profile}[ ! -e {PROGRAM} ] || ! {program_ours} || rm {PROGRAM}\n",
        profile = move_aside::take_away(PROFILE),
        program_ours = program_is_ours(),
    )
}

/// The same for `reset`.
#[must_use]
pub fn reset() -> Task {
    let holds = format!(
        "[ ! -e {PROFILE} ] || {{ echo '{PROFILE} is there'; exit 1; }}\n\
         [ ! -e {PROGRAM} ] || ! {program_ours} || {{ echo '{PROGRAM} is there'; exit 1; }}\n",
        program_ours = program_is_ours(),
    );
    let title = format!("Move {PROFILE} aside");
    Task::new(Step::Reset, "etcdctl", &title, Script::new(holds), Script::new(removed()))
}
