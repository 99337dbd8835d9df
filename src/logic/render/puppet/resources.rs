//! The Puppet resources of one node, in order. Contents and scripts come from the setup tasks.

use std::sync::Arc;

use super::syntax::Resource;
use crate::{
    cluster::{EtcdVersion, etcd::variable, releases::Feature},
    logic::{
        render::secret_settings,
        script::{
            LocalFile, Script, Step, Task,
            layout::{
                self, CA, CERT, CLIENT_CA, CLIENT_CERT, CLIENT_KEY, KEY, LOCAL_UNIT_PATH,
                ROOT_USER_CERT, ROOT_USER_KEY,
            },
        },
        steps::{
            NodeContext, NodeInputs,
            backup::schedule,
            configure::{data_dir, env_file, etcdctl_profile},
            files::DURABLE,
            firewall,
            install::{apt, drop_in, tarball},
            node_lock,
        },
    },
};

/// Where the user puts a mirror's login. Puppet passes each script on a command line.
pub const MIRROR_LOGIN_FILE: &str = "/root/etcd-mirror-login";

pub(super) fn for_node(node: &NodeContext<'_>) -> Vec<Resource> {
    let mut resources = vec![
        preflight(node),
        directory("/etc/etcd"),
        file(CA, &node.files.ca),
        file(CERT, &node.files.cert),
    ];
    if let Some(client) = &node.files.client {
        resources.extend([file(CLIENT_CA, &client.ca), file(CLIENT_CERT, &client.cert)]);
    }
    resources.extend(node.files.root_user.iter().map(|root| file(ROOT_USER_CERT, &root.cert)));

    // The settings come first: the package brings a file of its own, which would never be replaced.
    let etcd = Arc::new(secret_settings::with_placeholders(&node.inputs.etcd));
    let inputs = &NodeInputs { etcd, ..node.inputs.clone() };
    let settings = file(layout::ENV_FILE, &env_file::content(&NodeContext { inputs, ..*node }));
    resources.push(settings.with("mode", env_file::mode(node)));
    resources.extend(node.files.etcd.secret_flags().map(fill_secret));
    resources.extend(match node.release() {
        Some(version) => release(node, version),
        None => package(node),
    });

    resources.extend(keys(node).map(|(path, _)| {
        let (group, mode) = if path == ROOT_USER_KEY { ("root", "0600") } else { ("etcd", "0640") };
        Resource::new("file", path).with("group", group).with("mode", mode)
    }));
    resources.extend([
        task(&data_dir::create(node.cluster, node.facts)),
        file(layout::PROFILE, &etcdctl_profile::profile(node)),
        file(layout::WRAPPER, &etcdctl_profile::wrapper_script(node)).with("mode", "0755"),
    ]);

    resources.extend(firewall::task(node).map(|task| open_firewall(&task, node)));
    resources.extend([service(), mark_joined(node)]);
    let policy = node.inputs.backup.policy.as_ref();
    let timer = policy.map(|policy| schedule::install(node, policy, schedule::Delivery::ByUser));
    resources.extend(timer.as_ref().map(schedule_backups));
    resources
}

/// The private keys: each one's path on the node, and its local file.
pub(super) fn keys<'a>(
    node: &NodeContext<'a>,
) -> impl Iterator<Item = (&'static str, &'a LocalFile)> {
    let client = node.files.client.as_ref().map(|client| (CLIENT_KEY, &client.key));
    let root_user = node.files.root_user.as_ref().map(|root| (ROOT_USER_KEY, &root.key));
    [(KEY, &node.files.key)].into_iter().chain(client).chain(root_user)
}

/// Where the user puts the value of a setting that has a secret.
pub(super) fn secret_file(flag: &str) -> String {
    format!("/root/etcd-{flag}")
}

/// Runs only while the settings have the placeholder, so that Puppet never undoes a later change.
fn fill_secret(flag: &str) -> Resource {
    let placeholder = secret_settings::placeholder(flag);
    let command = Script::builder()
        .var("flag", flag)
        .var("secret_file", secret_file(flag))
        .var("settings", layout::ENV_FILE)
        .var("placeholder", format!("{}=\"{placeholder}\"", variable(flag)))
        .include(DURABLE)
        .include(include_str!("fill_secret.sh"));
    Resource::new("exec", &format!("Set {flag}"))
        .with_text("command", &format!("secret {flag}"), &String::from(command))
        .with("onlyif", &format!("grep -qF '{placeholder}' {}", layout::ENV_FILE))
}

/// Fails before any change, unless the machine is bare or was set up from this manifest.
fn preflight(node: &NodeContext<'_>) -> Resource {
    let other_etcd = if node.release().is_some() { "/usr/bin/etcd" } else { "/opt/etcd/current" };
    let script: String = data_dir::prelude(node.cluster)
        .var("settings", layout::ENV_FILE)
        .var("token", &node.cluster.token)
        .var("other_etcd", other_etcd)
        .args(keys(node).map(|(path, _)| path))
        .include(include_str!("preflight.sh"))
        .into();
    // Puppet shows only the output of `command`, so a failed check runs again there.
    Resource::new("exec", "Check this machine for etcd")
        .with_text("command", "preflight", &script)
        .with_text("unless", "preflight", &script)
}

fn package(node: &NodeContext<'_>) -> Vec<Resource> {
    let mut resources = vec![
        directory(drop_in::DIR),
        file(layout::DROP_IN, &drop_in::content(node.cluster, node.member)),
        task(&apt::mask_unit()),
        task(&apt::update_lists()),
    ];
    let names = apt::PACKAGES.split(' ');
    resources.extend(names.map(|name| Resource::new("package", name).with("ensure", "installed")));
    resources.push(task(&apt::unmask_unit(Step::Install)));
    resources
}

fn release(node: &NodeContext<'_>, version: EtcdVersion) -> Vec<Resource> {
    let current = format!("{}/current", layout::RELEASES_DIR);
    let mut resources: Vec<_> = tarball::download(node, version).iter().map(task).collect();
    resources.extend([
        task(&tarball::create_user()),
        link(&current, &version.to_string()),
        file(LOCAL_UNIT_PATH, &tarball::unit::content(node.cluster)),
        file(tarball::PIN_FILE, tarball::PIN_CONTENT),
    ]);

    let mut programs = vec!["etcd"];
    if version.has(Feature::Etcdutl) {
        programs.push("etcdutl");
    }
    for name in programs {
        resources.push(link(&format!("/usr/local/bin/{name}"), &format!("{current}/{name}")));
    }
    resources
}

/// The etcd service. It starts with `--no-block`, because a blocking start would wait for a quorum,
/// and so for the other machines' Puppet runs.
fn service() -> Resource {
    let status = Script::builder()
        .var("lock", node_lock::LOCK_FILE)
        .include(include_str!("service_status.sh"));
    Resource::new("service", "etcd")
        .with("ensure", "running")
        .with_flag("enable")
        .with("provider", "systemd")
        .with("start", "systemctl start --no-block etcd")
        .with_text("status", "service status", &String::from(status))
}

fn mark_joined(node: &NodeContext<'_>) -> Resource {
    let command = data_dir::prelude(node.cluster)
        .include(include_str!("await_wal.sh"))
        .include(env_file::mark_joined(node.member));
    // Only the initial cluster state is checked, so that Puppet does not rewrite the settings of a
    // member that was renamed or moved later.
    let is_new = format!("grep -qx ETCD_INITIAL_CLUSTER_STATE=.new. {}", layout::ENV_FILE);
    Resource::new("exec", "Keep etcd from starting without its data")
        .with_text("command", "joined", &String::from(command))
        .with("onlyif", &is_new)
}

/// Runs only once, so that Puppet never undoes a schedule that `quorate up` has changed since.
fn schedule_backups(task: &Task) -> Resource {
    Resource::new("exec", &task.title)
        .with_text("command", &task.id.to_string(), &task.change.text)
        .with("creates", schedule::TIMER)
}

/// Runs only until etcd has data, so that Puppet never undoes rules that `quorate up` has changed
/// since.
fn open_firewall(open: &Task, node: &NodeContext<'_>) -> Resource {
    task(open).with("creates", &format!("{}/member", node.cluster.data_dir.display()))
}

fn task(task: &Task) -> Resource {
    let read_login = format!(
        "mirror_login=$(grep -so '[[:graph:]]*' {MIRROR_LOGIN_FILE}) ||\n  \
         {{ echo \"write the mirror's USER:PASSWORD to {MIRROR_LOGIN_FILE}\"; exit 1; }}\n"
    );
    let command = Script::builder()
        .include_if(task.change.mirror_login.is_some(), read_login)
        .include(&task.change.text);
    Resource::new("exec", &task.title)
        .with_text("command", &task.id.to_string(), &String::from(command))
        .with_text("unless", &format!("{} probe", task.id), &task.probe.text)
}

fn file(path: &str, content: &str) -> Resource {
    Resource::new("file", path).with_text("content", path, content)
}

fn directory(path: &str) -> Resource {
    Resource::new("file", path).with("ensure", "directory").with("mode", "0755")
}

fn link(path: &str, target: &str) -> Resource {
    Resource::new("file", path).with("ensure", "link").with("target", target)
}
