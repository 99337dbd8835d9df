//! Chooses for each member whether a poll asks it directly, or over SSH.

use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket},
    time::{Duration, Instant},
};

use super::{StatusReader, direct::DirectHost, internal_error, tunnels::Effort};
use crate::{
    base::parallel::in_parallel,
    cluster::{Address, Member},
    logic::{
        status::{MemberStatus, NoAnswer, NoAnswerKind, Reach, Status},
        survey::{
            MemberAnswer,
            endpoint::{Endpoint, Port},
        },
    },
    runtime::{
        engine::etcd::{
            RequestError,
            client::{identity_for, query_with_node_files},
        },
        ssh::{Cancel, Host, HostError},
    },
};

/// How often a poll tests whether a member that needed SSH can be reached again.
const RETEST_INTERVAL: Duration = Duration::from_mins(1);
const RETEST_TIMEOUT: Duration = Duration::from_millis(500);

/// A member that polls ask over SSH at once.
#[derive(Clone, Copy)]
pub(super) struct Detour {
    reach: Reach,
    tested_at: Instant,
}

/// The address from which this computer connects to `target`. Connecting a UDP socket chooses the
/// route, and sends nothing.
fn source_address(target: SocketAddr) -> Option<IpAddr> {
    let any: IpAddr =
        if target.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0)).ok()?;
    socket.connect(target).ok()?;
    Some(socket.local_addr().ok()?.ip())
}

impl StatusReader {
    /// Asks each of `members` by the route that worked last time, and then over SSH if that has failed.
    /// `earlier` has the answers that this poll already has.
    pub(super) fn query_each(
        &self,
        members: &[Member],
        earlier: &[MemberStatus],
    ) -> Vec<MemberStatus> {
        let first = members.iter().zip(in_parallel(members, |member| self.query_as_before(member)));
        let first = first.map(|(member, status)| {
            status.unwrap_or_else(|_| member_status(member, Err(internal_error()), Reach::Direct))
        });
        let first: Vec<_> = first.collect();

        let so_far = Status { members: first.iter().chain(earlier).cloned().collect() };
        let is_silent = so_far.members.iter().all(|member| member.response.is_err());
        // A poll that has answers is not worth a prompt, or the wait for a machine that is off.
        let effort = match (is_silent, so_far.has_unseen_voters()) {
            (true, _) => Effort::FULL,
            (_, true) => Effort::PATIENT,
            _ => Effort::BRIEF,
        };
        let needs_ssh = |direct: &MemberStatus| {
            let has_timed_out =
                direct.reach == Reach::Direct && direct.fails_with(NoAnswerKind::TimedOut);
            direct.reach == Reach::Unreachable || (is_silent && has_timed_out)
        };
        if !first.iter().any(needs_ssh) {
            return first;
        }

        let second = in_parallel(members.iter().zip(&first), |(member, direct)| {
            needs_ssh(direct).then(|| self.query_after(direct, member, effort))
        });
        first
            .into_iter()
            .zip(second)
            .map(|(first, second)| second.ok().flatten().unwrap_or(first))
            .collect()
    }

    /// Asks a member from another member's node, if its own node refuses the login. A monitoring host
    /// behind a firewall does not know the host key of a new member.
    pub(super) fn query_through_peers(&self, asked: &[Member], status: &mut Status) {
        let Some(tunnels) = &self.tunnels else { return };
        let has_tunnel = |polled: &MemberStatus| polled.is_up() && polled.reach != Reach::Direct;
        let peer = status.members.iter().position(has_tunnel).and_then(|index| asked.get(index));
        let Some(peer) = peer else { return };

        let listed: Vec<_> = status.member_list().iter().map(|entry| entry.id).collect();
        for (member, polled) in asked.iter().zip(&mut status.members) {
            if polled.reach == Reach::Unreachable
                && tunnels.is_refused(member)
                && let Ok((Ok(answer), _)) = self.query_from(peer, member, Effort::BRIEF)
                && listed.contains(&answer.id)
            {
                *polled = member_status(member, Ok(answer), Reach::Ssh);
            }
        }
    }

    /// Asks at the addresses in `cluster.lock`: a move that is only planned is no outage.
    pub(super) fn query_former_addresses(&self, status: &mut Status) {
        let answers = in_parallel(&self.cluster().members, |member| {
            let entry = self
                .vault
                .listed_members()
                .iter()
                .find(|entry| entry.name == member.name.as_str())?;
            let address = entry.peer_urls.iter().find_map(|url| Address::in_url(url))?;
            (address != member.address)
                .then(|| self.query_directly(&Member { address, ..member.clone() }))
        });

        for (polled, answer) in status.members.iter_mut().zip(answers) {
            if let Ok(Some(answer)) = answer
                && answer
                    .response
                    .as_ref()
                    .is_ok_and(|seen| Some(seen.cluster) == self.vault.listed_cluster())
            {
                *polled = answer;
            }
        }
    }

    fn query_as_before(&self, member: &Member) -> MemberStatus {
        if let Some(Detour { reach, .. }) = self.detour(member) {
            if let Ok((answer, _)) = self.query_from(member, member, Effort::BRIEF) {
                return member_status(member, answer, reach);
            }
            self.detours().remove(&member.address);
        }

        // On this computer, a loopback address would lead to some other etcd.
        let ip = self.polled_address(member).ip();
        if ip.is_loopback() && ip != member.address.ip() {
            let answer = self.take_node(member).and_then(|node| self.query_over_ssh(node, member));
            return member_status(member, answer, Reach::Direct);
        }

        self.query_directly(member)
    }

    fn query_directly(&self, member: &Member) -> MemberStatus {
        let mut host = DirectHost::new(&self.network);
        let answer = match self.or_as_root(member, self.query_one(&mut host, member)) {
            Err(error) if lacks_root(&error) => {
                self.query_monitoring(&mut host, Reach::Direct, member).ok_or(error)
            }
            answer => answer,
        };

        let is_shut_out = host.is_shut_out() || matches!(answer, Err(RequestError::NoMetrics(_)));
        let reach = if is_shut_out { Reach::Unreachable } else { Reach::Direct };
        let mut status = member_status(member, answer, reach);
        if host.lacks_route {
            status.response =
                Err(NoAnswer::new(NoAnswerKind::NoRoute, "this computer has no route to it"));
        }
        status
    }

    /// Asks over SSH after `direct` has failed. Monitoring often has no login, and must still see
    /// an outage.
    fn query_after(&self, direct: &MemberStatus, member: &Member, effort: Effort) -> MemberStatus {
        let is_refused = direct.fails_with(NoAnswerKind::NotListening);
        let has_cause =
            direct.fails_with(NoAnswerKind::NoRoute) || direct.fails_with(NoAnswerKind::NoMetrics);
        let (answer, is_same_route) = match self.query_from(member, member, effort) {
            Ok(asked) => asked,
            Err(_) if has_cause => return direct.clone(),
            Err(Some(reason)) if !is_refused && direct.reach == Reach::Unreachable => {
                let port = self.polled_address(member).port();
                let message = format!("this computer cannot reach port {port}; over SSH, {reason}");
                let response = Err(NoAnswer::new(NoAnswerKind::TimedOut, message));
                return MemberStatus { response, ..direct.clone() };
            }
            Err(_) => return direct.clone(),
        };

        if direct.reach == Reach::Direct && matches!(answer, Err(RequestError::TimedOut)) {
            let response =
                Err(NoAnswer::new(NoAnswerKind::Hung, "timed out, even from its own node"));
            return MemberStatus { response, ..direct.clone() };
        }

        // The member may have started since the first attempt, or its machine may have booted.
        let is_shut_out =
            answer.is_ok() && !(direct.reach == Reach::Unreachable && self.can_connect(member));
        if !is_shut_out {
            return member_status(member, answer, Reach::Direct);
        }
        let has_firewall = is_same_route && direct.reach == Reach::Unreachable;
        let reach = if has_firewall {
            let source = source_address(self.polled_address(member));
            Reach::through_firewall(self.vault.cluster(), source)
        } else {
            Reach::Ssh
        };
        self.detours().insert(member.address, Detour { reach, tested_at: Instant::now() });
        member_status(member, answer, reach)
    }

    /// Asks `member` through a tunnel to `node`.
    /// Also returns whether SSH goes straight to the address at which the member serves clients.
    /// The error is why SSH has failed, or `None` if this reader uses none.
    fn query_from(
        &self,
        node: &Member,
        member: &Member,
        effort: Effort,
    ) -> Result<(Result<MemberAnswer, RequestError>, bool), Option<String>> {
        let query = |host: &mut dyn Host| self.query_one(host, member);
        let tunnels = self.tunnels.as_ref().ok_or(None)?;
        let asked = tunnels.ask(node, effort, &query)?;
        let is_same_route = asked.node_address == Some(self.polled_address(member).ip());

        let answer = match self.or_as_root(member, asked.result) {
            Err(error) if lacks_root(&error) => {
                let query = |host: &mut dyn Host| {
                    self.query_monitoring(host, Reach::Ssh, member).ok_or_else(|| error.clone())
                };
                tunnels.ask(node, effort, &query)?.result
            }
            answer => answer,
        };
        Ok((answer, is_same_route))
    }

    /// Logs in as root if the member answers, but its JSON gateway cannot be used, or it has another CA.
    fn or_as_root(
        &self,
        member: &Member,
        answer: Result<MemberAnswer, RequestError>,
    ) -> Result<MemberAnswer, RequestError> {
        match answer {
            Err(error @ RequestError::Node(HostError::NoRoot(_))) => {
                self.query_over_ssh(self.take_node(member).map_err(|_| error)?, member)
            }
            Err(error) if error.is_ca_mismatch() || error.is_certificate_mismatch() => {
                self.query_with_node_files(member).ok_or(error)
            }
            answer => answer,
        }
    }

    /// `None` unless the member serves: if its peers refuse it too, its CA is the fault.
    fn query_with_node_files(&self, member: &Member) -> Option<MemberAnswer> {
        let identity = identity_for(&self.vault, &member.name).ok()?;
        let mut node = self.take_node(member).ok()?;
        let seen = query_with_node_files(node.host(), member, &identity).ok()?;
        self.nodes.keep(member, node);
        seen.serves_reads.then_some(MemberAnswer { revision: None, ..seen })
    }

    fn detour(&self, member: &Member) -> Option<Detour> {
        let mut detour = self.detours().remove(&member.address)?;
        if detour.tested_at.elapsed() >= RETEST_INTERVAL {
            if self.can_connect(member) {
                return None;
            }
            detour.tested_at = Instant::now();
        }
        self.detours().insert(member.address, detour);
        Some(detour)
    }

    fn can_connect(&self, member: &Member) -> bool {
        self.network
            .connect(self.polled_address(member), RETEST_TIMEOUT, &Cancel::default())
            .is_ok()
    }

    fn polled_address(&self, member: &Member) -> SocketAddr {
        match self.vault.keyless_port() {
            Some(port) => SocketAddr::new(member.address.ip(), port),
            None => self.client_address(member),
        }
    }

    pub(super) fn client_address(&self, member: &Member) -> SocketAddr {
        let endpoint = Endpoint::listed(member, Port::Client, self.vault.listed_members());
        endpoint.at_listener(self.vault.client_listeners().get(&member.name)).address
    }
}

fn lacks_root(error: &RequestError) -> bool {
    matches!(error, RequestError::Node(HostError::NoRoot(_)))
}

fn member_status(
    member: &Member,
    answer: Result<MemberAnswer, RequestError>,
    reach: Reach,
) -> MemberStatus {
    let response = answer.map_err(NoAnswer::from);
    let name = member.name.to_string();
    let address = member.address;
    MemberStatus {
        name,
        address,
        response,
        quota_bytes: None,
        cause: None,
        reach,
        is_joining: false,
    }
}
