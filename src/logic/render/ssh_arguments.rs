//! The arguments with which OpenSSH's client logs in as the cluster file says.

use std::path::Path;

use crate::{
    cluster::{Cluster, Login, Member},
    logic::script::quote,
};

/// The arguments of `ssh` for a member, ending with the destination. `options` also apply to the
/// login on the `jump` host, and `~/.ssh/config` supplies the rest.
pub(crate) fn ssh_arguments(
    cluster: &Cluster,
    jump: Option<&str>,
    member: &Member,
    options: &[String],
) -> Vec<String> {
    // `ProxyJump` would not pass the cluster's key and `known_hosts` on to the jump host.
    let proxy = member.jump_host(jump).map(|host| {
        let words = [options.to_vec(), login_options(cluster.login.clone())].concat();
        // ssh expands `%`, and then hands the command to a shell.
        let words: Vec<_> = words.iter().map(|word| quote(word).replace('%', "%%")).collect();
        format!("-oProxyCommand=ssh {} -W '[%h]:%p' -- {}", words.join(" "), quote(host))
    });
    let login = login_options(member.login.or(&cluster.login));
    let options = proxy.into_iter().chain(options.to_vec()).chain(login);
    options.chain(["--".to_owned(), member.host()]).collect()
}

fn login_options(login: Login) -> Vec<String> {
    let mut args = Vec::new();
    if let Some(port) = login.port {
        args.extend(["-p".to_owned(), port.to_string()]);
    }
    if let Some(user) = login.user {
        args.extend(["-l".to_owned(), user]);
    }

    let files = [("IdentityFile", login.identity), ("UserKnownHostsFile", login.known_hosts)];
    for (option, path) in files {
        if let Some(path) = path {
            args.extend(["-o".to_owned(), format!("{option}={}", ssh_config_path(&path))]);
        }
    }
    args
}

/// A path as a value in `ssh_config(5)`: `%` begins a token, and blanks end a word outside quotes.
pub(super) fn ssh_config_path(path: &Path) -> String {
    let path = path.to_string_lossy().replace('%', "%%");
    format!("\"{}\"", path.replace('\\', "\\\\").replace('"', "\\\""))
}
