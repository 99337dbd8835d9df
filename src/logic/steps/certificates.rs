//! Step 2: copies the CA certificate, the member's certificate and its key to `/etc/etcd`.
//!
//! The user etcd does not exist before the packages are installed, so at first only root can read
//! the key; [`super::configure`] gives it to etcd. A renewed key belongs to etcd from the start.

use super::{
    NodeContext,
    files::{
        ExpectedFile, prepare_replacing, put_in_place_together, write_atomically, write_temp_file,
        write_text, write_text_for_group,
    },
    private_keys,
};
use crate::logic::{
    script::{
        LocalFile, Script, Step, Task,
        layout::{
            CA, CERT, CLIENT_CA, CLIENT_CERT, CLIENT_KEY, KEY, KEY_LEDGER, ROOT_USER_CERT,
            ROOT_USER_KEY,
        },
        move_aside, task_name,
    },
    survey::Facts,
};

/// Returns the tasks that create `/etc/etcd` and copy the member's and the client's TLS files.
pub fn tasks(node: &NodeContext<'_>) -> Vec<Task> {
    let NodeContext { files, facts, .. } = *node;
    let public = |name, title, path, content| {
        public_file(Step::Certificates, name, title, path, content, facts)
    };
    let private = |name, path, key| private_file(Step::Certificates, name, path, key, facts);

    let mut tasks = vec![create_directory(), public(task_name::CA, "Copy ca.pem", CA, &files.ca)];
    if facts.is_unit_started() && facts.installed.is_some() && !facts.is_foreign() {
        tasks.push(replace_pair(node));
    } else {
        tasks.extend([
            public(task_name::CERTIFICATE, "Copy kubernetes.pem", CERT, &files.cert),
            private(task_name::KEY, KEY, &files.key),
        ]);
    }

    if let Some(client) = &files.client {
        tasks.extend([
            public(task_name::CLIENT_CA, "Copy client-ca.pem", CLIENT_CA, &client.ca),
            public(task_name::CLIENT_CERT, "Copy client.pem", CLIENT_CERT, &client.cert),
            private(task_name::CLIENT_KEY, CLIENT_KEY, &client.key),
        ]);
    }

    if let Some(user) = &files.root_user {
        tasks.extend([
            private(task_name::ROOT_USER_KEY, ROOT_USER_KEY, &user.key),
            public(task_name::ROOT_USER_CERT, "Copy root-user.pem", ROOT_USER_CERT, &user.cert),
        ]);
    }
    tasks
}

fn create_directory() -> Task {
    Task::new(
        Step::Certificates,
        task_name::DIRECTORY,
        "Create /etc/etcd",
        Script::new("[ -d /etc/etcd ] || { echo '/etc/etcd does not exist'; exit 1; }\n"),
        Script::builder()
            .line("[ ! -f /etc/etcd ] || { echo '/etc/etcd is a file. Remove it.'; exit 1; }")
            .line("install -d -o root -g root -m 0755 /etc/etcd")
            .build(),
    )
    .with_command("mkdir -p /etc/etcd")
}

/// A task that replaces certificate and key at once. A running etcd reads both for each new
/// connection, and refuses it if they do not match.
fn replace_pair(node: &NodeContext<'_>) -> Task {
    let cert = ExpectedFile::public(CERT, &node.files.cert);
    let key = ExpectedFile::private(KEY, &node.files.key.digest);

    let key_line = format!("{}\n", node.files.key.placeholder());
    let write = Script::builder()
        .include(private_keys::record(&node.files.key, KEY))
        .include(write_temp_file(CERT, |temp| write_text(&node.files.cert, temp, "0644")))
        .include(write_temp_file(KEY, |temp| {
            write_text_for_group(&key_line, temp, "etcd", "0640")
        }));
    let change = prepare_replacing(&[CERT, KEY], node.facts, write)
        .include(put_in_place_together(&[CERT, KEY], &[KEY_LEDGER]));

    Task::new(
        Step::Certificates,
        task_name::CERTIFICATE,
        "Replace kubernetes.pem and its key",
        cert.probe().include(key.probe()).build(),
        change.build().with_inline_file(node.files.key.clone()),
    )
    .with_command(format!("{}; {}", copy_command(CERT, "0644"), copy_command(KEY, "0640 -g etcd")))
    .with_undo(move_aside::rename(CERT) + &move_aside::rename(KEY))
    .passed_in_survey(cert.is_in(node.facts) && key.is_in(node.facts))
}

/// The command for doing the task by hand. It copies the file from the current directory, as the
/// course's lab exercise does.
fn copy_command(path: &str, mode: &str) -> String {
    let (dir, name) = path.rsplit_once('/').unwrap_or(("", path));
    format!("install -m {mode} {name} {dir}/")
}

/// A task that copies a key, which only root can read.
fn private_file(step: Step, name: &str, path: &str, key: &LocalFile, facts: &Facts) -> Task {
    let expected = ExpectedFile::private(path, &key.digest);
    let line = format!("{}\n", key.placeholder());
    let write = |temp: &str| {
        Script::builder()
            .include(private_keys::record(key, path))
            .include(write_text(&line, temp, "0600"))
    };
    let mut change = prepare_replacing(&[path], facts, write_temp_file(path, write))
        .include(put_in_place_together(&[path], &[KEY_LEDGER]));
    if facts.has_file(path) {
        // The dated copy has the old mode, which may be why the key is written again.
        change = change.line(format!("chmod o= {path}.[0-9]*"));
    }

    Task::new(
        step,
        name,
        &format!("Copy {}, readable only by root", key.name),
        expected.probe().build(),
        change.build().with_inline_file(key.clone()),
    )
    .with_command(copy_command(path, "0600"))
    .with_undo(move_aside::rename(path))
    .passed_in_survey(expected.is_in(facts))
}

/// A task that writes a world-readable file.
pub fn public_file(
    step: Step,
    name: &str,
    title: &str,
    path: &str,
    content: &str,
    facts: &Facts,
) -> Task {
    let expected = ExpectedFile::public(path, content);
    let write = write_atomically(path, facts, |temp| write_text(content, temp, "0644"));
    let change = expected.open_if_same(facts).include(write);
    Task::new(step, name, title, expected.probe().build(), change.build())
        .with_command(copy_command(path, "0644"))
        .with_undo(move_aside::rename(path))
        .passed_in_survey(expected.is_in(facts))
}
