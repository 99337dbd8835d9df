//! The wizard's trial login to a node.

use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    time::Instant,
};

use super::route;
use crate::{
    cluster::{Address, Member},
    logic::findings::FindingId,
    runtime::{
        engine::{ConnectFailure, Connection, Connector, observe},
        ssh::{Cancel, ssh_config::expand_tilde},
    },
    ui::screen::{
        JobProgress, JobResult,
        wizard::{
            WizardProgress, WizardResult,
            answers::nodes::{LoginResult, LoginStage},
            jobs::LoginRequest,
        },
    },
};

/// Tries to log in to a node. Returns `None` if it has no address yet, or on cancellation.
pub fn try_login(
    connector: &dyn Connector,
    request: &LoginRequest,
    cancel: &Cancel,
    progress: &mut dyn FnMut(JobProgress),
) -> Option<JobResult> {
    // A panic fails only this login, not the whole wizard.
    let login =
        catch_unwind(AssertUnwindSafe(|| log_in_and_survey(connector, request, cancel, progress)));
    let (address, login) = login.unwrap_or_else(|_| {
        let reason = "internal error; please report it".to_owned();
        request
            .address
            .map(|address| (address, LoginResult::Failed { stage: LoginStage::Unusable, reason }))
    })?;
    Some(JobResult::Wizard(WizardResult::LoginFinished { address, login }))
}

/// Finds the address, logs in, surveys the node and logs out; changes nothing.
fn log_in_and_survey(
    connector: &dyn Connector,
    request: &LoginRequest,
    cancel: &Cancel,
    progress: &mut dyn FnMut(JobProgress),
) -> Option<(Address, LoginResult)> {
    let route = route::resolve(&request.machine);
    let address = route.address.or(request.address);
    let ssh_host = route.host.clone();
    let mut login = route.login.or(&request.cluster.login);
    login.identity = login.identity.map(|file| expand_tilde(&file.to_string_lossy()));
    if cancel.is_cancelled() {
        return None;
    }
    progress(JobProgress::Wizard(WizardProgress::RouteResolved {
        machine: request.machine.clone(),
        route,
    }));

    let address = address?;
    let member = Member { login, ssh_host, ..Member::new(request.name.clone(), address) };
    let started_at = Instant::now();
    let login = match connector.connect(&member, cancel) {
        Ok(mut connection) => {
            let took_ms = u64::try_from(started_at.elapsed().as_millis()).ok();
            let survey = observe::survey(connection.host.as_mut(), &request.cluster, &member);
            let facts = survey.ok().and_then(Result::ok).map(Box::new);
            let has_firewall = facts.as_ref().is_some_and(|facts| facts.firewall.is_some());
            let caller =
                if has_firewall { observe::caller(connection.host.as_mut()) } else { None };
            let Connection { user, auth_method, root, .. } = connection;
            LoginResult::LoggedIn { user, auth_method, root, took_ms, facts, caller }
        }
        Err(failure) => {
            LoginResult::Failed { stage: failed_login_stage(&failure), reason: failure.reason }
        }
    };
    (!cancel.is_cancelled()).then_some((address, login))
}

fn failed_login_stage(failure: &ConnectFailure) -> LoginStage {
    match FindingId::parse(failure.finding.id()) {
        Some(FindingId::HostKeyUnknown) => LoginStage::NewKey,
        Some(FindingId::HostKeyChanged | FindingId::HostKeyRevoked | FindingId::KnownHosts) => {
            LoginStage::ChangedKey
        }
        Some(FindingId::LoginRefused) => LoginStage::Login,
        Some(FindingId::NoRoot) => LoginStage::Root,
        _ if failure.retryable => LoginStage::Connect,
        _ => LoginStage::Unusable,
    }
}
