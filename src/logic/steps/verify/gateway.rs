//! Detects a JSON gateway whose etcd user has a role, which all its clients can then use. See
//! [`gateway_user`].
//!
//! The remedy gives the nodes a certificate for root, and the gateway keeps the one it has: giving
//! it another needs etcd 3.5 and a restart. The user root cannot be deleted, so a restore or a new
//! CA takes no rights away. `check` asks for the user's roles instead of trying them, because the
//! gateway refuses every certificate with a common name.

use std::collections::BTreeMap;

use crate::logic::{
    findings::{Diagnosis, Key, found, values},
    plan::Access,
    script::quote,
    survey::{
        Facts,
        gateway_user::{self, GatewayUser, delete_commands},
    },
};

/// Reports the gateways' users that have a role, while authentication is on.
pub fn finding<'a>(nodes: impl Iterator<Item = &'a Facts>) -> Option<Diagnosis> {
    let shares_user = |facts: &&Facts| {
        facts.process.as_ref().is_some_and(gateway_user::is_shared_with_clients)
            && facts.running().is_some_and(|etcd| etcd.access != Access::Open)
    };
    let nodes: Vec<_> = nodes.filter(shares_user).collect();

    let users = || nodes.iter().flat_map(|facts| facts.queries.gateway_users.items());
    let with_roles = users().filter_map(|GatewayUser { name, roles }| {
        Some((name.as_str(), roles.as_ref().ok().filter(|roles| !roles.is_empty())?))
    });
    let with_roles: BTreeMap<_, _> = with_roles.collect();
    if with_roles.is_empty() {
        let (name, error) =
            users().find_map(|user| Some((&user.name, user.roles.as_ref().err()?)))?;
        let finding = found(Key::GATEWAY_ROLE_UNKNOWN, None, values!(user = quote(name)));
        return Some(finding.with_evidence(vec![error.clone()]));
    }

    let key = if with_roles.contains_key("root") {
        Key::GATEWAY_ROLE_IS_ROOT
    } else if nodes.iter().all(|facts| facts.has_root_user()) {
        Key::GATEWAY_ROLE_HAS_ROOT_USER
    } else {
        Key::GATEWAY_ROLE
    };
    let commands = delete_commands(with_roles.keys().copied());
    let values = values!(commands = commands);
    let evidence = with_roles.iter().map(|(name, roles)| {
        format!("the gateway's user {name} has the role {}", roles.join(", "))
    });
    Some(found(key, None, values).with_evidence(evidence.collect()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::{
        script::layout::{ROOT_USER_CERT, ROOT_USER_KEY},
        survey::{Answer, Queries, local_etcd, process::Process},
    };

    fn member(name: &str, roles: Result<&[&str], &str>) -> Facts {
        let status = include_str!("../../survey/samples/status-3.5.json");
        let status = format!(r#"own status [{{"Endpoint":"own","Status":{status}}}]"#);
        let mut running = local_etcd::parse(&status, "own").unwrap();
        running.access = Access::Granted;
        let roles = roles.map(|roles| roles.iter().map(|&role| role.to_owned()).collect());
        let settings = [("ETCD_CLIENT_CERT_AUTH".to_owned(), "true".to_owned())].into();
        Facts {
            process: Some(Process { settings, ..Process::default() }),
            queries: Queries {
                running: Answer::Found(running),
                gateway_users: Answer::Found(vec![GatewayUser {
                    name: name.to_owned(),
                    roles: roles.map_err(str::to_owned),
                }]),
                ..Queries::default()
            },
            ..Facts::default()
        }
    }

    fn key(facts: &Facts) -> Option<String> {
        finding([facts].into_iter()).map(|finding| finding.key)
    }

    #[test]
    fn any_role_of_a_gateways_user_is_reported_and_so_is_a_missing_answer() {
        assert_eq!(key(&member("n1", Ok(&[]))), None);
        assert_eq!(key(&member("n1", Ok(&["reader"]))).unwrap(), "gateway-role");
        assert_eq!(key(&member("root", Ok(&["root"]))).unwrap(), "gateway-role/is-root");
        assert_eq!(key(&member("n1", Err("timed out"))).unwrap(), "gateway-role/unknown");
        let mut facts = member("n1", Ok(&["root"]));
        facts.files = [ROOT_USER_CERT, ROOT_USER_KEY].map(|path| (path.into(), "0".into())).into();
        assert_eq!(key(&facts).unwrap(), "gateway-role/has-root-user");
    }

    #[test]
    fn a_role_is_harmless_without_authentication_a_gateway_or_users_from_certificates() {
        for setting in ["ETCD_ENABLE_GRPC_GATEWAY", "ETCD_CLIENT_CERT_AUTH"] {
            let mut facts = member("n1", Ok(&["root"]));
            facts.process.as_mut().unwrap().settings.insert(setting.into(), "false".into());
            assert_eq!(key(&facts), None, "{setting}");
        }
        let mut facts = member("n1", Ok(&["root"]));
        facts.queries.running.found_mut().unwrap().access = Access::Open;
        assert_eq!(key(&facts), None);
    }

    #[test]
    fn one_finding_deletes_each_user_once_whatever_its_name() {
        let nodes = ["n1", "n1", "a b; id"].map(|name| member(name, Ok(&["root"])));
        let remedy = finding(nodes.iter()).unwrap().finding().remedy;
        let commands = ": etcdctl user delete 'a b; id'; etcdctl user delete n1";
        assert!(remedy.ends_with(commands), "{remedy}");
    }
}
