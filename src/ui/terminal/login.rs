//! The wizard's trial login to a node.

use std::{
    net::{IpAddr, Ipv4Addr, ToSocketAddrs},
    panic::{AssertUnwindSafe, catch_unwind},
    path::PathBuf,
    sync::Arc,
    time::Instant,
};

use crate::{
    base::numeric_name::is_numeric_name,
    cluster::{Address, Login, Member},
    logic::findings::FindingId,
    runtime::{
        engine::{ConnectFailure, Connection, Connector, observe},
        ssh::{
            Cancel,
            ssh_config::{Settings, expand_tilde},
        },
    },
    ui::screen::{
        JobProgress, JobResult, LoginRequest,
        answers::nodes::{LoginResult, LoginStage, SshRoute, SshTarget},
    },
};

const SSH_PORT: u16 = 22;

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
            .map(|address| (address, LoginResult::Failed { stage: LoginStage::Connect, reason }))
    })?;
    Some(JobResult::LoginFinished { address, login })
}

/// Finds the address, logs in, surveys the node and logs out; changes nothing.
fn log_in_and_survey(
    connector: &dyn Connector,
    request: &LoginRequest,
    cancel: &Cancel,
    progress: &mut dyn FnMut(JobProgress),
) -> Option<(Address, LoginResult)> {
    let route = resolve_route(request);
    let address = request.address.or(route.address);
    let ssh_host = route.host.clone();
    let mut login = route.login.or(&request.cluster.login);
    login.identity = login.identity.map(|file| expand_tilde(&file.to_string_lossy()));
    progress(JobProgress::RouteResolved { name: request.name.clone(), route });

    let address = address?;
    let member = Member { name: request.name.clone(), address, login, ssh_host };
    let started_at = Instant::now();
    let login = match connector.connect(&member, cancel) {
        Ok(mut connection) => {
            let took_ms = u64::try_from(started_at.elapsed().as_millis()).ok();
            let survey = observe::survey(
                connection.host.as_mut(),
                &request.cluster,
                &member,
                &Arc::default(),
            );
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
        _ => LoginStage::Connect,
    }
}

/// Looks the name up in ssh's configuration, then with this computer's resolver. A typed or pasted
/// login comes first, unless the configuration's entry is for the same server: that has more options.
fn resolve_route(request: &LoginRequest) -> SshRoute {
    let SshTarget { host: typed_host, login: typed } = (*request.target).clone();
    let address = request.address.map(|address| address.ip().to_string());
    let destination = typed_host.clone().or(address);
    let entry = Settings::for_alias(&request.alias).ok().flatten().filter(|entry| {
        let is_same_server = destination.as_ref().is_none_or(|host| *host == entry.host)
            && typed.port.is_none_or(|port| port == entry.port);
        request.target.is_empty() || is_same_server
    });

    let (host, login, settings) = if let Some(entry) = entry {
        (Some(request.alias.clone()), overrides(typed, &entry), Some(entry))
    } else if request.target.is_empty() {
        (typed_host, typed, None)
    } else {
        let settings =
            destination.and_then(|host| Settings::for_host(&host, None, typed.port).ok());
        (typed_host, typed, settings)
    };

    let target = settings.as_ref().map_or(&request.alias, |settings| &settings.host).clone();
    let is_other_port = settings.as_ref().is_some_and(|settings| settings.port != SSH_PORT);
    let address = member_address(&target, is_other_port);

    let key_name = settings.as_ref().map(Settings::known_hosts_name);
    // A row without an entry of its own can still match a pattern, such as `Host 10.0.*`.
    let settings = settings.or_else(|| {
        let address = request.address.or(address)?;
        Settings::for_host(&address.ip().to_string(), None, login.port).ok()
    });
    SshRoute {
        host,
        login,
        key_name,
        address,
        via: settings.map(|settings| settings.jump).unwrap_or_default(),
        target: Some(target),
    }
}

/// The typed user and key, as far as they differ from the entry in ssh's configuration.
fn overrides(typed: Login, entry: &Settings) -> Login {
    let is_other_key =
        |file: &PathBuf| !entry.identities.contains(&expand_tilde(&file.to_string_lossy()));
    Login {
        user: typed.user.filter(|user| *user != entry.user),
        identity: typed.identity.filter(is_other_key),
        ..Login::default()
    }
}

/// The address at which other members may reach the SSH server `host`. Names are only for logging in.
fn member_address(host: &str, is_other_port: bool) -> Option<Address> {
    let ip = match host.parse::<IpAddr>() {
        // This is a forwarded port, as Vagrant's are.
        Ok(ip) if ip == Ipv4Addr::LOCALHOST && is_other_port => return None,
        Ok(ip) => ip,
        Err(_) if is_numeric_name(host) => return None,
        Err(_) => {
            let all = (host, SSH_PORT).to_socket_addrs().ok()?;
            all.map(|address| address.ip()).find(|ip| !ip.is_loopback())?
        }
    };
    ip.to_string().parse().ok()
}
