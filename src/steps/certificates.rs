//! Step 2: copies the CA certificate, the member's certificate and its key to `/etc/etcd`.
//!
//! The user etcd does not exist before the packages are installed, so at first only root can read the
//! key; [`super::configure`] gives it to etcd. A renewed key belongs to etcd from the start.

use super::NodeContext;
use crate::{
    cluster::Digest,
    event::Step,
    script::{
        LocalFile, Script, Task, here_doc,
        layout::{CA, CERT, CLIENT_CA, CLIENT_CERT, CLIENT_KEY, KEY},
        move_aside,
    },
    survey::Facts,
};

/// Returns the tasks that create `/etc/etcd` and copy the member's and the client's TLS files.
#[must_use]
pub fn tasks(node: &NodeContext<'_>) -> Vec<Task> {
    let step = Step::Certificates;
    let directory = Task::new(
        step,
        "directory",
        "Create /etc/etcd",
        Script::new("[ -d /etc/etcd ] || { echo '/etc/etcd does not exist'; exit 1; }\n"),
        Script::new("install -d -o root -g root -m 0755 /etc/etcd\n"),
    );
    let mut tasks =
        vec![directory, public_file(step, "ca", "Copy ca.pem", CA, &node.files.ca, node.facts)];
    if node.facts.etcd_runs() && node.facts.installed.is_some() && !node.facts.is_foreign() {
        tasks.push(replace_pair(node));
    } else {
        tasks.extend([
            public_file(
                step,
                "certificate",
                "Copy kubernetes.pem",
                CERT,
                &node.files.cert,
                node.facts,
            ),
            private_file(step, "key", KEY, &node.files.key, node.facts),
        ]);
    }
    if let Some(client) = &node.files.client {
        tasks.extend([
            public_file(step, "client-ca", "Copy client-ca.pem", CLIENT_CA, &client.ca, node.facts),
            public_file(
                step,
                "client-cert",
                "Copy client.pem",
                CLIENT_CERT,
                &client.cert,
                node.facts,
            ),
            private_file(step, "client-key", CLIENT_KEY, &client.key, node.facts),
        ]);
    }
    tasks
}

/// A task that replaces certificate and key at once. A running etcd reads both for each new connection, and
/// refuses it if they do not match.
fn replace_pair(node: &NodeContext<'_>) -> Task {
    let probe = probe_content(CERT, &Digest::of(node.files.cert.as_bytes()))
        + &probe_world_readable(CERT)
        + &probe_content(KEY, &node.files.key.digest)
        + &probe_private(KEY);
    let key = format!("{}\n", node.files.key.placeholder());
    let change = format!(
        "set -e\n{}{}{}{}mv -f {} {CERT}\nmv -f {} {KEY}\n",
        write_temp_file(CERT, "root:root", "0644", |temp| cat(&node.files.cert, temp)),
        write_temp_file(KEY, "root:etcd", "0640", |temp| cat(&key, temp)),
        back_up_existing(CERT, node.facts),
        back_up_existing(KEY, node.facts),
        temp_path(CERT),
        temp_path(KEY),
    );
    Task::new(
        Step::Certificates,
        "certificate",
        "Replace kubernetes.pem and its key",
        Script::new(probe),
        Script::new(change).with_inline_file(node.files.key.clone()),
    )
    .with_undo(move_aside::rename(CERT) + &move_aside::rename(KEY))
}

/// A task that copies a key, which only root can read.
fn private_file(step: Step, name: &str, path: &str, key: &LocalFile, facts: &Facts) -> Task {
    let line = format!("{}\n", key.placeholder());
    Task::new(
        step,
        name,
        &format!("Copy {}, readable only by root", key.name),
        Script::new(probe_content(path, &key.digest) + &probe_private(path)),
        Script::new(write_atomically(path, "root:root", "0600", facts, |temp| cat(&line, temp)))
            .with_inline_file(key.clone()),
    )
    .with_undo(move_aside::rename(path))
}

/// A task that writes a world-readable file.
#[must_use]
pub fn public_file(
    step: Step,
    name: &str,
    title: &str,
    path: &str,
    content: &str,
    facts: &Facts,
) -> Task {
    let probe = probe_content(path, &Digest::of(content.as_bytes())) + &probe_world_readable(path);
    let change = write_atomically(path, "root:root", "0644", facts, |temp| cat(content, temp));
    Task::new(step, name, title, Script::new(probe), Script::new(change))
        .with_undo(move_aside::rename(path))
}

/// Returns a script that writes a file atomically. The commands from `create` write a temporary
/// file, which gets its final owner and mode, is synced, and is then renamed.
#[must_use]
pub fn write_atomically(
    path: &str,
    owner: &str,
    mode: &str,
    facts: &Facts,
    create: impl FnOnce(&str) -> String,
) -> String {
    let (prepared, kept) =
        (write_temp_file(path, owner, mode, create), back_up_existing(path, facts));
    format!("set -e\n{prepared}{kept}mv -f {} {path}\n", temp_path(path))
}

fn write_temp_file(
    path: &str,
    owner: &str,
    mode: &str,
    create: impl FnOnce(&str) -> String,
) -> String {
    let temp = temp_path(path);
    format!(
        "for old in {any}*; do [ -d \"/proc/${{old##*.}}\" ] || rm -f \"$old\"; done\n\
         {commands}\
         chown {owner} {temp}\n\
         chmod {mode} {temp}\n\
         sync {temp}\n",
        any = temp.trim_end_matches(".$$"),
        commands = create(&temp),
    )
}

fn back_up_existing(path: &str, facts: &Facts) -> String {
    if facts.has_file(path) { move_aside::back_up_numbered(path) } else { String::new() }
}

/// The temporary name of a file. It contains the shell's process ID, so that no two writers share it,
/// and a file left by a killed writer can be recognized.
#[must_use]
pub fn temp_path(path: &str) -> String {
    let (dir, name) = path.rsplit_once('/').unwrap_or(("", path));
    format!("{dir}/.{name}.new.$$")
}

fn cat(content: &str, temp: &str) -> String {
    format!("cat >{temp} {}\n", here_doc(content))
}

/// Returns a probe that exits with 1 unless the file's SHA-256 is `digest`.
#[must_use]
pub fn probe_content(path: &str, digest: &impl std::fmt::Display) -> String {
    format!(
        "[ -f {path} ] || {{ echo '{path} does not exist'; exit 1; }}\n\
         sum=$(sha256sum <{path})\n\
         [ \"${{sum%% *}}\" = {digest} ] || {{ echo '{path} has different content'; exit 1; }}\n"
    )
}

pub(super) fn probe_private(path: &str) -> String {
    format!(
        "mode=$(stat -c %a {path})\n\
         case $mode in *0) ;; *) echo \"{path} can be read by anyone: mode $mode\"; exit 1 ;; esac\n"
    )
}

pub(super) fn probe_world_readable(path: &str) -> String {
    format!(
        "mode=$(stat -c %a {path})\n\
         case $mode in *[4567]) ;; *) echo \"{path} cannot be read by etcd: mode $mode\"; exit 1 ;; esac\n"
    )
}
