//! Finds settings with which etcd would refuse the members' own certificates.
//!
//! A rehearsal cannot show that, because its etcd has neither peers nor TLS.

use std::collections::BTreeMap;

use crate::{
    base::words::list,
    cluster::{MemberName, defaults::LOCALHOST, etcd::variable},
    logic::{
        findings::{Diagnosis, Key, found, values},
        steps::{NodeFiles, OperationKind, SurveyedNode, configure::env_file},
        survey::{Answer, Facts, inspect::PEER_CERT},
    },
    runtime::engine::{
        config::RunConfig,
        observe::restriction::{PEER_HOST_NAME, RESTRICTIONS, Restriction},
    },
};

type Surveys = BTreeMap<MemberName, SurveyedNode>;

pub(super) fn finding(config: &RunConfig, surveys: &Surveys) -> Option<Diagnosis> {
    RESTRICTIONS.iter().find_map(|restriction| {
        planned(config, restriction, surveys)
            .or_else(|| on_nodes(config, restriction, surveys))
            .or_else(|| outside_file(config, restriction, surveys))
            .or_else(|| on_running_members(config, restriction, surveys))
    })
}

/// The value that the members get: from the cluster file, or from the defaults that the nodes have.
fn planned_value(
    config: &RunConfig,
    restriction: &Restriction,
    surveys: &Surveys,
) -> Option<String> {
    let in_file = config.vault.etcd().settings.get(restriction.flag).cloned();
    let default = || surveys.values().find_map(|node| node.inputs.etcd.setting(restriction.flag));
    in_file.or_else(default).filter(|value| !value.is_empty())
}

/// One line for each of these certificates that `value` refuses. `None` if it refuses none.
fn local_evidence(
    files: &BTreeMap<MemberName, NodeFiles>,
    restriction: &Restriction,
    value: &str,
) -> Option<Vec<String>> {
    let refused = restriction.refused_members(value, files);
    let lines = refused.iter().map(|(member, names)| format!("{member}'s certificate has {names}"));
    (!refused.is_empty()).then(|| lines.collect())
}

fn planned(config: &RunConfig, restriction: &Restriction, surveys: &Surveys) -> Option<Diagnosis> {
    let value = planned_value(config, restriction, surveys)?;
    let evidence = local_evidence(config.vault.node_files(), restriction, &value)?;
    let values = values!(flag = restriction.flag, value = value);
    let key = if config.vault.etcd().settings.contains_key(restriction.flag) {
        Key::CERTIFICATE_NOT_ALLOWED
    } else {
        Key::CERTIFICATE_NOT_ALLOWED_DEFAULT
    };
    Some(found(key, None, values).with_evidence(evidence))
}

/// Members restart one at a time, so the first one with a new restriction must also accept the
/// certificates that the others still have.
fn on_nodes(config: &RunConfig, restriction: &Restriction, surveys: &Surveys) -> Option<Diagnosis> {
    if !restriction.is_for_peers() || stops_all(config) {
        return None;
    }
    let value = &*planned_value(config, restriction, surveys)?;

    let running = surveys.iter().filter(|(_, node)| node.facts.process.is_some());
    // A member that already runs with the restriction needs its new certificate to get back in.
    let refused = running.filter(|(_, node)| restriction.running_value(&node.facts) != Some(value));
    let refused = refused.filter_map(|(member, node)| {
        let names = restriction
            .refused_names(value, node.facts.queries.inspection.pem.get(PEER_CERT.0)?)?;
        Some(format!("the certificate on {member} has {names}"))
    });
    let evidence: Vec<_> = refused.collect();
    if evidence.is_empty() {
        return None;
    }

    let values = values!(flag = restriction.flag, value = value);
    Some(found(Key::CERTIFICATE_NOT_ALLOWED_ON_NODES, None, values).with_evidence(evidence))
}

/// A restriction in a node's own settings is in no plan. Once it is gone there, it lasts until a restart.
fn outside_file(
    config: &RunConfig,
    restriction: &Restriction,
    surveys: &Surveys,
) -> Option<Diagnosis> {
    if planned_value(config, restriction, surveys).is_some() {
        return None;
    }
    let variable = variable(restriction.flag);
    let restarts = config.request.operation.restart_before().is_some() || stops_all(config);

    let mut members = Vec::new();
    let mut first_value = None;
    for (member, SurveyedNode { facts, .. }) in surveys {
        if facts.set_by_file.contains(&variable) {
            continue;
        }
        let keeps_running = facts.is_foreign() || !restarts;
        let running = if keeps_running { restriction.running_value(facts) } else { None };
        if let Some(value) = env_file::value(facts, &variable).or(running)
            && !value.is_empty()
        {
            members.push(member);
            first_value.get_or_insert(value);
        }
    }

    let value = first_value?;
    let evidence = local_evidence(config.vault.node_files(), restriction, value)?;
    let values = values!(
        flag = restriction.flag,
        value = value,
        variable = variable,
        nodes = list(&members)
    );
    Some(found(Key::CERTIFICATE_NOT_ALLOWED_OWN_SETTING, None, values).with_evidence(evidence))
}

/// Members that already refuse each other have a quorum only until one of them restarts.
fn on_running_members(
    config: &RunConfig,
    restriction: &Restriction,
    surveys: &Surveys,
) -> Option<Diagnosis> {
    let serves = |facts: &&Facts| facts.has_quorum();
    let serving = || surveys.values().map(|node| &node.facts).filter(serves);
    let is_installed =
        serving().all(|facts| facts.tls().is_some_and(|tls| tls.certificate_change.is_none()));
    if !is_installed || !restriction.is_for_peers() || stops_all(config) {
        return None;
    }

    let mut refusing =
        serving().filter(|facts| facts.queries.refuses_local_certificates == Answer::Found(true));
    let value = refusing.find_map(|facts| restriction.running_value(facts))?;
    // A machine that is yet to join has a certificate that no member uses.
    let mut installed = config.vault.node_files().clone();
    installed.retain(|name, _| surveys.get(name).is_none_or(|node| node.facts.tls().is_some()));
    let evidence = local_evidence(&installed, restriction, value)?;
    let values = values!(flag = restriction.flag, value = value);
    Some(found(Key::CERTIFICATE_NOT_ALLOWED_IN_FORCE, None, values).with_evidence(evidence))
}

/// Whether the operation stops all members, and starts them with the new certificates.
fn stops_all(config: &RunConfig) -> bool {
    matches!(config.request.operation.kind(), OperationKind::Restore | OperationKind::EnableTls)
}

/// Whether every member's certificate on this computer has the name that closes the peer port.
pub(in crate::runtime::engine::evaluate) fn all_have_peer_name(config: &RunConfig) -> bool {
    PEER_HOST_NAME.refused_members(LOCALHOST, config.vault.node_files()).is_empty()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{
        cluster::defaults::PEER_NAME_FLAG,
        logic::survey::process::Process,
        pki::{Authority, Subject},
        runtime::engine::{Vault, tests::fake_host::config},
    };

    #[test]
    fn a_new_restriction_waits_until_the_nodes_have_certificates_that_pass_it() {
        let dir = tempfile::tempdir().unwrap();
        let mut config = config(dir.path());
        let mut cluster = config.vault.cluster().clone();
        Arc::make_mut(&mut cluster.etcd).settings =
            [(PEER_NAME_FLAG.to_owned(), LOCALHOST.to_owned())].into();
        config.vault = Arc::new(Vault::open(&cluster).unwrap());
        assert!(finding(&config, &Surveys::new()).is_none() && all_have_peer_name(&config));

        for (name, is_in_force, is_refused) in
            [("db.test", false, true), ("db.test", true, false), (LOCALHOST, false, false)]
        {
            let common_name = "n1".to_owned();
            let dns = vec![name.to_owned()];
            let subject = Subject { common_name, dns, ..Subject::default() };
            let pair = Authority::new("CA", 0, 1).unwrap().issue(&subject, 0, 1).unwrap();
            let setting = is_in_force.then(|| (variable(PEER_NAME_FLAG), LOCALHOST.to_owned()));
            let process = Process { settings: setting.into_iter().collect(), ..Process::default() };
            let mut facts = Facts { process: Some(process), ..Facts::default() };
            facts.queries.inspection.pem.insert(PEER_CERT.0.to_owned(), pair.cert_pem);

            let surveys = [(config.cluster.members[0].name.clone(), facts.into())].into();
            assert_eq!(finding(&config, &surveys).is_some(), is_refused, "{name} {is_in_force}");
        }
    }

    #[test]
    fn a_setting_that_would_refuse_the_members_certificates_is_refused_first() {
        let dir = tempfile::tempdir().unwrap();
        let mut config = config(dir.path());
        for (flag, value, is_refused) in [
            ("peer-cert-allowed-cn", "etcd-member", true),
            ("peer-cert-allowed-cn", "kubernetes", false),
            ("peer-cert-allowed-cn", "other,kubernetes", false),
            ("peer-cert-allowed-hostname", "db.test", true),
            ("peer-cert-allowed-hostname", "icc-etcd-2", false),
            ("client-cert-allowed-hostname", "db.test", true),
        ] {
            let mut cluster = config.vault.cluster().clone();
            Arc::make_mut(&mut cluster.etcd).settings =
                [(flag.to_owned(), value.to_owned())].into();
            config.vault = Arc::new(Vault::open(&cluster).unwrap());
            assert_eq!(finding(&config, &Surveys::new()).is_some(), is_refused, "{flag} = {value}");
        }
    }
}
