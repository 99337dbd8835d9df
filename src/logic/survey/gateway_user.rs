//! Asks etcd which roles the user of its JSON gateway has. Read-only.
//!
//! The gateway connects to its own member with the member's certificate, or with
//! `client-cert-file`. etcd takes that certificate's common name as the user of every request that
//! has neither a token nor an `Accept` header (`AuthInfoFromTLS` in `auth/store.go`, the same from
//! 3.3 to 3.7). So every client of the gateway can use that user's roles.

use itertools::Itertools;
use serde::Deserialize;

use super::{Facts, PROCESS_AGE, local_etcd::process_ctl, process::Process};
use crate::{
    base::sanitize,
    logic::script::{Script, quote},
};

/// How etcd answers a question about a user that does not exist.
const NOT_FOUND: &str = "user name not found";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GatewayUser {
    /// The common name in the gateway's certificate.
    pub name: String,
    /// Empty if there is no such user. The error is etcdctl's.
    pub roles: Result<Vec<String>, String>,
}

/// The response to `user get`, from etcdctl or the gateway.
#[derive(Deserialize)]
pub struct UserResponse {
    #[serde(default)]
    pub roles: Vec<String>,
}

/// Whether the gateway's clients can act as its user: the gateway is enabled, and etcd takes user
/// names from certificates.
pub fn is_shared_with_clients(process: &Process) -> bool {
    const GATEWAY: &str = "ETCD_ENABLE_GRPC_GATEWAY";
    process.is_on("ETCD_CLIENT_CERT_AUTH")
        && (process.setting(GATEWAY).is_none() || process.is_on(GATEWAY))
}

/// The path of the gateway's certificate. `None` without TLS.
pub fn certificate_file(process: &Process) -> Option<&str> {
    process.setting("ETCD_CLIENT_CERT_FILE").or(process.setting("ETCD_CERT_FILE"))
}

/// Prints the gateway's certificate, and then the former ones that it may still use.
pub fn certificates_script(process: &Process) -> Option<Script> {
    let script = Script::builder()
        .var("cert", process.path(certificate_file(process)?))
        .var("pid", process.pid)
        .include(PROCESS_AGE)
        .include(include_str!("gateway_user.sh"));
    Some(script.build())
}

/// Asks for a user's roles. The gateway's certificate is enough for that: every user may ask for
/// their own.
pub fn roles_script(facts: &Facts, name: &str) -> Script {
    // Without a quorum, this command retries for minutes, whatever its own timeout.
    let script = process_ctl(facts).var("ctl_timeout", 5);
    // A password would make etcd ignore the certificate.
    script
        .line("unset etcd_login")
        .var("name", name)
        .include_if(facts.has_root_user(), include_str!("gateway_user_unlisted.sh"))
        .line(r#"process_ctl -w json user get -- "$name" 2>&1"#)
        .build()
}

/// The commands that delete these users, so that the gateway's clients lose their roles.
pub fn delete_commands<'a>(users: impl Iterator<Item = &'a str>) -> String {
    users.map(|name| format!("etcdctl user delete {}", quote(name))).join("; ")
}

impl GatewayUser {
    /// `output` is that of [`roles_script`].
    pub fn parse(name: String, output: &str) -> Self {
        let last = output.lines().last().unwrap_or("etcdctl printed nothing");
        let roles = match serde_json::from_str::<UserResponse>(last) {
            _ if output.contains(NOT_FOUND) || last == "unlisted" => Ok(Vec::new()),
            Ok(UserResponse { roles }) if last.starts_with(r#"{"header""#) => {
                Ok(roles.iter().map(|role| sanitize::line(role.as_bytes())).collect())
            }
            _ => Err(last.trim_start_matches("Error: ").to_owned()),
        };
        Self { name, roles }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_answer_from_etcd_shows_that_a_user_has_no_roles() {
        let roles = |output: &str| GatewayUser::parse("n1".to_owned(), output).roles;
        let warning = "{\"level\":\"warn\",\"msg\":\"retrying\"}\n";
        assert_eq!(roles("{\"header\":{},\"roles\":[\"root\"]}\n"), Ok(vec!["root".to_owned()]));
        assert_eq!(roles("{\"header\":{}}\n"), Ok(Vec::new()));
        let missing = format!("{warning}Error: etcdserver: user name not found\n");
        assert_eq!(roles(&missing), Ok(Vec::new()));
        let late = format!("{warning}Error: context deadline exceeded\n");
        assert_eq!(roles(&late), Err("context deadline exceeded".to_owned()));
        assert!(roles(warning).is_err() && roles("").is_err());
    }
}
