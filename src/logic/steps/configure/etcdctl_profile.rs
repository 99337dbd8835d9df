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
            layout::{CA, PROFILE_HEADER, WRAPPER},
            move_aside,
            task::OUTDATED,
            task_name,
        },
        steps::{
            NodeContext,
            configure::layout::{PROFILE, profile_is_managed},
            files::{
                ExpectedFile, prepare_replacing, put_in_place_together, temp_path, write_temp_file,
                write_text,
            },
            install::tarball,
            private_keys,
        },
    },
};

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

    let wrapper_digest = Digest::of(wrapper.as_bytes());
    let has_both = ExpectedFile::public(PROFILE, &profile).is_in(node.facts)
        && node.facts.has_generated(WRAPPER, &wrapper_digest)
        && node.facts.file_modes.get(WRAPPER) == Some(&0o755);

    let probe = Script::builder()
        .var("profile", PROFILE)
        .var("wrapper", WRAPPER)
        .var("outdated", OUTDATED)
        .var("profile_sha256", Digest::of(profile.as_bytes()))
        .var("wrapper_sha256", wrapper_digest)
        .include(profile_is_managed())
        .include(can_replace_wrapper())
        .include(include_str!("etcdctl_profile/probe.sh"));

    let new_profile = temp_path(PROFILE);
    let write_profile = write_temp_file(PROFILE, |temp| write_text(&profile, temp, "0644"));
    let change = private_keys::begin_record()
        .include(prepare_replacing(&[PROFILE], node.facts, write_profile))
        .include(can_replace_wrapper())
        .line(format!("can_replace_wrapper || {{ put_in_place {new_profile} {PROFILE}; exit; }}"))
        .include(write_temp_file(WRAPPER, |temp| write_text(&wrapper, temp, "0755")))
        .include(put_in_place_together(&[PROFILE, WRAPPER], &[]));

    let title = "Set up etcdctl";
    Task::new(Step::Configure, task_name::ETCDCTL, title, probe.build(), change.build())
        .with_caption(format!("nano {PROFILE}"))
        .with_undo(remove_script())
        .passed_in_survey(has_both)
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
