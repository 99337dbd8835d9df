//! Keeps a run from taking the role root away from the nodes' etcdctl and backups.

use std::collections::BTreeMap;

use crate::{
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, Key, found, values, warning},
        plan::Access,
        steps::SurveyedNode,
    },
    pki::{Bundle, Verdict, root_user},
    runtime::engine::{config::RunConfig, observe::tls, vault::RootUser},
};

type Surveys = BTreeMap<MemberName, SurveyedNode>;

pub(super) fn finding(config: &RunConfig, surveys: &Surveys) -> Option<Diagnosis> {
    if config.vault.has_root_user() {
        unusable(config)
    } else {
        only_on_nodes(surveys)
            .or_else(|| check_gateway_user_change(config, surveys))
            .or_else(|| restored_without_root(config))
    }
}

/// Checks the pair on this computer.
fn unusable(config: &RunConfig) -> Option<Diagnosis> {
    let RootUser { ca, files, key } = config.vault.root_user()?;
    let report = |reason: &str| found(Key::ROOT_USER_UNUSABLE, None, values!(reason = reason));
    let bundle = match Bundle::read(ca.as_bytes(), files.cert.as_bytes(), key) {
        Ok(bundle) => bundle,
        Err(error) => return Some(report(&error.to_string())),
    };
    if tls::user_name(files.cert.as_bytes()).as_deref() != Some(root_user::NAME) {
        return Some(report("its common name is not root"));
    }

    let rows = bundle.inspect_client(config.started_unix).into_iter();
    let worst = rows.max_by_key(|row| row.verdict)?;
    match worst.verdict {
        Verdict::Ok => None,
        Verdict::Warning => {
            Some(warning(Key::ROOT_USER_UNUSABLE, None, values!(reason = worst.message)))
        }
        Verdict::Wrong => Some(report(&worst.message)),
    }
}

/// The folder is an older copy, or an import.
fn only_on_nodes(surveys: &Surveys) -> Option<Diagnosis> {
    let is_affected = |node: &SurveyedNode| node.facts.has_root_user() && node.facts.data.is_some();
    let (node, _) = surveys.iter().find(|(_, node)| is_affected(node))?;
    let values = values!(source = node);
    Some(found(Key::ROOT_USER_MISSING, None, values))
}

/// The nodes have their rights from the gateway's certificate, and the next one has another common name.
fn check_gateway_user_change(config: &RunConfig, surveys: &Surveys) -> Option<Diagnosis> {
    surveys.iter().find_map(|(member, SurveyedNode { facts, .. })| {
        let old = facts.queries.gateway_users.found()?.first()?;
        let new = tls::user_name(config.vault.files_for(member)?.gateway_cert().as_bytes());
        let is_root = match &old.roles {
            Ok(roles) => roles.iter().any(|role| role == "root"),
            Err(_) => facts.running().is_some_and(|etcd| etcd.access == Access::Granted),
        };

        let values = values!(old = old.name);
        (is_root && new.as_ref() != Some(&old.name))
            .then(|| found(Key::ROOT_ROLE_LOST, None, values))
    })
}

/// The snapshot has authentication on, and gives the nodes' own certificates no rights. That is only
/// a warning: in an outage, the CA's key may be out of reach.
fn restored_without_root(config: &RunConfig) -> Option<Diagnosis> {
    let restored = config.request.operation.snapshot()?.authentication.as_ref()?;
    let are_nodes_root = config.vault.node_files().values().all(|files| {
        tls::user_name(files.gateway_cert().as_bytes()).is_some_and(|name| restored.is_root(&name))
    });
    if !restored.is_on || are_nodes_root {
        return None;
    }

    let key = if config.cluster.backup.policy.is_some() {
        Key::RESTORED_WITHOUT_ROOT_SCHEDULED
    } else {
        Key::RESTORED_WITHOUT_ROOT
    };
    Some(found(key, None, values!()))
}
