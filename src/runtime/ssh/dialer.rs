//! Opens TCP connections from a node: with sshd's forwarding to itself and to machines that have just
//! answered, and through bash to those that may be silent. If the node refuses one way, the other is used.

use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    time::{Duration, Instant},
};

use super::{
    HostError,
    bash_relay::Relay,
    channel_source::ChannelSource,
    script_runner::REQUEST_TIMEOUT,
    session::{ChannelKind, OpenError, WaitError},
    tunnel::{self, Tunnel},
};

/// How long a port that bash has found closed is not tried through bash again. Polls are more frequent.
const CLOSED_LIFETIME: Duration = Duration::from_secs(5);

/// What is known about sshd's forwarding.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Forwarding {
    #[default]
    Unknown,
    Works,
    /// By sshd's settings, or by SELinux.
    Refused,
}

#[derive(Default)]
pub(super) struct Dialer {
    /// `None` if nobody shares the connection, so that a tunnel may hang.
    pub(super) own_address: Option<IpAddr>,
    forwarding: Forwarding,
    lacks_bash: bool,
    /// When bash last failed to connect to each address at which sshd had failed too.
    closed_at: BTreeMap<SocketAddr, Instant>,
}

impl Dialer {
    /// See [`super::Host::dial_all`].
    pub(super) fn dial_all(
        &mut self,
        channels: &mut ChannelSource,
        to: &[SocketAddr],
        timeout: Duration,
    ) -> Vec<Result<Tunnel, HostError>> {
        if self.forwarding == Forwarding::Refused {
            return self.relay_all(channels, to, timeout);
        }
        if !self.lacks_bash && to.iter().any(|to| self.is_other_machine(to.ip())) {
            let expected = forward_to_answering(channels, to, timeout);
            if !expected.is_empty() {
                return expected.into_iter().map(Ok).collect();
            }

            let relayed = self.relay_all(channels, to, timeout);
            match relayed.first() {
                Some(Err(HostError::NoForwarding { .. })) => self.lacks_bash = true,
                Some(Err(HostError::SessionLimit)) => {}
                _ => return relayed,
            }
        }

        let forwarded = self.forward_all(channels, to, timeout);
        let is_prohibited =
            forwarded.iter().any(|tunnel| matches!(tunnel, Err(HostError::NoForwarding { .. })));
        if is_prohibited { self.relay_all(channels, to, timeout) } else { forwarded }
    }

    /// Called for each script, because it may start etcd.
    pub(super) fn forget_closed_ports(&mut self) {
        self.closed_at.clear();
    }

    fn is_other_machine(&self, ip: IpAddr) -> bool {
        let is_localhost = ip == Ipv4Addr::LOCALHOST || ip == Ipv6Addr::LOCALHOST;
        !is_localhost && self.own_address.is_some_and(|own| own != ip)
    }

    /// The relays connect at the same time, so silent machines share one timeout.
    fn relay_all(
        &self,
        channels: &mut ChannelSource,
        to: &[SocketAddr],
        timeout: Duration,
    ) -> Vec<Result<Tunnel, HostError>> {
        let mut relays = Vec::new();
        for &to in to {
            let has_no_choice = relays.is_empty() && self.forwarding == Forwarding::Refused;
            match if has_no_choice {
                channels.command_channel()
            } else {
                channels.try_command_channel()
            } {
                // The caller dials the rest once it has closed these.
                Err(_) if !relays.is_empty() => break,
                channel => relays.push(channel.and_then(|channel| Relay::start(channel, to))),
            }
        }

        let relays: Vec<_> =
            relays.into_iter().map(|relay| relay?.await_bash(REQUEST_TIMEOUT)).collect();
        let started_at = Instant::now();
        relays.into_iter().map(|relay| relay?.connect(started_at, timeout)).collect()
    }

    /// Stops at a tunnel that hangs or is refused by policy.
    fn forward_all(
        &mut self,
        channels: &mut ChannelSource,
        to: &[SocketAddr],
        timeout: Duration,
    ) -> Vec<Result<Tunnel, HostError>> {
        let mut tunnels = Vec::new();
        for &to in to {
            let kind = ChannelKind::Tunnel(to.ip().to_string(), to.port());
            let opened = channels.open(&kind, timeout);
            let is_blocked = matches!(
                opened,
                Err(_) | Ok(Err(OpenError::Pending | OpenError::Wait(WaitError::TimedOut(_))))
            );
            let is_refused = matches!(opened, Ok(Err(OpenError::Refused(_))));
            let channel =
                opened.and_then(|opened| opened.map_err(|e| tunnel::classify_open_error(e, to)));

            tunnels.push(match channel {
                Ok(channel) => {
                    self.forwarding = Forwarding::Works;
                    Ok(Tunnel::new(channel, timeout))
                }
                Err(error @ HostError::NoForwarding { .. }) => {
                    self.forwarding = Forwarding::Refused;
                    Err(error)
                }
                Err(error) if is_refused && self.suspects_denial(to) => {
                    self.retry_through_bash(channels, to, timeout).unwrap_or(Err(error))
                }
                Err(error) => Err(error),
            });
            if is_blocked {
                channels.leave_hanging_tunnel();
            }
            if is_blocked || self.forwarding == Forwarding::Refused {
                break;
            }
        }
        tunnels
    }

    /// If SELinux denies a tunnel, sshd answers "connect failed", as it does for a closed port.
    fn suspects_denial(&self, to: SocketAddr) -> bool {
        let is_closed = self.closed_at.get(&to).is_some_and(|at| at.elapsed() < CLOSED_LIFETIME);
        self.forwarding == Forwarding::Unknown
            && !self.lacks_bash
            && !self.is_other_machine(to.ip())
            && !is_closed
    }

    /// Returns `None` if sshd's error remains the result.
    fn retry_through_bash(
        &mut self,
        channels: &ChannelSource,
        to: SocketAddr,
        timeout: Duration,
    ) -> Option<Result<Tunnel, HostError>> {
        // Callers take a failure after the full timeout for silence, and not for a closed port.
        let patience = timeout / 2;
        let started_at = Instant::now();
        let relayed = channels.try_command_channel().and_then(|channel| {
            Relay::start(channel, to)?.await_bash(patience)?.connect(started_at, timeout)
        });

        match relayed {
            Ok(_) => self.forwarding = Forwarding::Refused,
            Err(HostError::Cancelled) => {}
            Err(error) => {
                self.lacks_bash = matches!(error, HostError::NoForwarding { .. })
                    && started_at.elapsed() < patience;
                self.closed_at.insert(to, Instant::now());
                return None;
            }
        }
        Some(relayed)
    }
}

/// Saves the four processes that each relay takes. It stops at the first failure, and does not report
/// it, because only bash can tell a closed port from a tunnel that SELinux denies.
fn forward_to_answering(
    channels: &mut ChannelSource,
    to: &[SocketAddr],
    timeout: Duration,
) -> Vec<Tunnel> {
    let mut tunnels = Vec::new();
    if !to.iter().all(|to| channels.session.can_risk_tunnel_to(to.ip())) {
        return tunnels;
    }

    for &to in to {
        let kind = ChannelKind::Tunnel(to.ip().to_string(), to.port());
        match channels.session.open(&kind, timeout) {
            Ok(channel) => tunnels.push(Tunnel::new(channel, timeout)),
            Err(OpenError::Refused(_)) => break,
            Err(_) => {
                channels.session.expect_answers_from(&[]);
                channels.leave_hanging_tunnel();
                // This logs in again if the tunnel still hangs, so that the relays get their channels.
                drop(channels.command_channel());
                break;
            }
        }
    }
    tunnels
}
