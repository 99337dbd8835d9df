//! Makes a plain `etcdctl` on a node connect to the local etcd with the node's certificates.
//!
//! Nothing is exported into the user's shell: etcdctl rejects a flag whose variable is also set,
//! and `snapshot save` accepts only one endpoint. Instead, a shell function supplies the defaults
//! for each call. A wrapper script does the same for `sudo`, scripts and `ssh NODE etcdctl`, which
//! read no profile.

use crate::{
    cluster::{Digest, releases::Feature},
    logic::{
        script::{
            Script, ScriptBuilder, Step, Task, fill,
            layout::{CA, PROFILE_HEADER},
            move_aside,
            task::OUTDATED,
            task_name,
        },
        steps::{
            NodeContext,
            configure::layout::{PROFILE, profile_is_managed},
            files::{cat, write_atomically},
            install::tarball,
            private_keys,
        },
    },
};

/// The wrapper for callers that read no profile. It precedes `/usr/bin` in the usual `PATH`, and
/// package upgrades do not touch it.
pub(crate) const WRAPPER: &str = "/usr/local/bin/etcdctl";
/// The wrapper puts the real etcdctl first in `PATH`, so that it never calls itself.
pub(crate) fn wrapper_script(node: &NodeContext<'_>) -> String {
    let etcdctl = tarball::program(node.cluster, node.facts, node.inputs, "etcdctl");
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
pub fn profile(node: &NodeContext<'_>) -> String {
    // etcdctl 3.3 defaults to API v2, while 3.6 warns if `ETCDCTL_API` is set.
    let defaults_to_v2 = node
        .facts
        .installed
        .or(node.facts.offered)
        .is_some_and(|version| version.lacks(Feature::EtcdctlDefaultsToV3));
    let api = if defaults_to_v2 { "    export ETCDCTL_API=\"${ETCDCTL_API-3}\"\n" } else { "" };

    let obstacles = &node.facts.obstacles;
    let path = if obstacles.restrictions.has_read_only_local && node.release().is_some() {
        // There is no wrapper.
        "  PATH=/opt/etcd/current:$PATH\n"
    } else if obstacles.lacks_apt {
        // In the Red Hat family, sudo leaves the wrapper's folder out of `PATH`.
        "  PATH=$PATH:/usr/local/bin\n"
    } else {
        ""
    };

    let [cert, key] = node.client_pair();
    fill(
        include_str!("etcdctl_profile/profile.sh.in"),
        &[
            ("HEADER", &PROFILE_HEADER),
            ("KEY", &key),
            ("EXPORT_API", &api),
            ("EXTEND_PATH", &path),
            ("URL", &node.member.address.client_url()),
            ("CA", &CA),
            ("CERT", &cert),
        ],
    )
}

/// Defines the shell function `can_replace_wrapper`. It fails for a user's own etcdctl, and if
/// [`WRAPPER`]'s folder is read-only.
fn can_replace_wrapper() -> ScriptBuilder {
    Script::builder().line(format!(
        "can_replace_wrapper() {{\n  [ -w /usr/local/bin ] &&\n    \
         {{ [ ! -e {WRAPPER} ] || sed -n 2p {WRAPPER} | grep -aq '^# From quorate'; }}\n}}"
    ))
}

/// Writes the profile and the wrapper. A user's own etcdctl at the wrapper's path is left in place.
pub fn task(node: &NodeContext<'_>) -> Task {
    let profile = profile(node);
    let wrapper = wrapper_script(node);

    let probe = Script::builder()
        .var("profile", PROFILE)
        .var("wrapper", WRAPPER)
        .var("outdated", OUTDATED)
        .var("profile_sha256", Digest::of(profile.as_bytes()))
        .var("wrapper_sha256", Digest::of(wrapper.as_bytes()))
        .include(profile_is_managed())
        .include(can_replace_wrapper())
        .include(include_str!("etcdctl_profile/probe.sh"));

    let change = private_keys::begin_record()
        .include(write_atomically(PROFILE, "root:root", "0644", node.facts, |temp| {
            cat(&profile, temp)
        }))
        .include(can_replace_wrapper())
        .line("can_replace_wrapper || exit 0")
        .include(write_atomically(WRAPPER, "root:root", "0755", node.facts, |temp| {
            cat(&wrapper, temp)
        }));

    let title = "Set up etcdctl";
    Task::new(Step::Configure, task_name::ETCDCTL, title, probe.build(), change.build())
        .with_caption(format!("nano {PROFILE}"))
        .with_undo(remove_script())
}

/// Moves the profile aside and deletes the wrapper, which is only generated code.
fn remove_script() -> ScriptBuilder {
    can_replace_wrapper()
        .include(move_aside::rename(PROFILE))
        .line(format!("[ ! -e {WRAPPER} ] || ! can_replace_wrapper || rm {WRAPPER}"))
}

/// Removes the profile and the wrapper, for `reset`.
pub fn reset() -> Task {
    let probe = can_replace_wrapper()
        .line(format!("[ ! -e {PROFILE} ] || {{ echo '{PROFILE} is there'; exit 1; }}"))
        .line(format!(
            "[ ! -e {WRAPPER} ] || ! can_replace_wrapper || {{ echo '{WRAPPER} is there'; exit 1; }}"
        ));
    let title = format!("Move {PROFILE} aside");
    let change = Script::builder().line("set -e").include(remove_script());
    let change = change.include(private_keys::end_record());
    Task::new(Step::Reset, task_name::ETCDCTL, &title, probe.build(), change.build())
}
