//! Opens TCP connections from a node: to itself with sshd's forwarding, and to other machines, which
//! may be silent, through bash. If the node refuses one way, the other is used.

use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    time::{Duration, Instant},
};

use super::{
    HostError,
    bash_relay::Relay,
    channel_source::ChannelSource,
    session::{ChannelKind, OpenError, WaitError},
    tunnel::{self, Tunnel},
};

#[derive(Default)]
pub(super) struct Dialer {
    /// `None` if nobody shares the connection, so that a tunnel may hang.
    pub(super) own_address: Option<IpAddr>,
    refuses_forwarding: bool,
    lacks_bash: bool,
}

impl Dialer {
    /// See [`super::Host::dial_all`].
    pub(super) fn dial_all(
        &mut self,
        channels: &mut ChannelSource,
        to: &[SocketAddr],
        timeout: Duration,
    ) -> Vec<Result<Tunnel, HostError>> {
        if self.refuses_forwarding {
            return self.relay_all(channels, to, timeout);
        }
        if !self.lacks_bash && to.iter().any(|to| self.is_other_machine(to.ip())) {
            let relayed = self.relay_all(channels, to, timeout);
            match relayed.first() {
                Some(Err(HostError::NoForwarding { .. })) => self.lacks_bash = true,
                Some(Err(HostError::SessionLimit)) => {}
                _ => return relayed,
            }
        }

        let forwarded = forward_all(channels, to, timeout);
        self.refuses_forwarding =
            forwarded.iter().any(|tunnel| matches!(tunnel, Err(HostError::NoForwarding { .. })));
        if self.refuses_forwarding { self.relay_all(channels, to, timeout) } else { forwarded }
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
            let has_no_choice = relays.is_empty() && self.refuses_forwarding;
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

        let relays: Vec<_> = relays.into_iter().map(|relay| relay?.await_bash()).collect();
        let started_at = Instant::now();
        relays.into_iter().map(|relay| relay?.connect(started_at, timeout)).collect()
    }
}

/// Stops at a tunnel that hangs or is prohibited.
fn forward_all(
    channels: &mut ChannelSource,
    to: &[SocketAddr],
    timeout: Duration,
) -> Vec<Result<Tunnel, HostError>> {
    let mut tunnels = Vec::new();
    for &to in to {
        let opened = channels.open(&ChannelKind::Tunnel(to.ip().to_string(), to.port()), timeout);
        let is_blocked = matches!(
            opened,
            Err(_) | Ok(Err(OpenError::Pending | OpenError::Wait(WaitError::TimedOut(_))))
        );
        let channel =
            opened.and_then(|opened| opened.map_err(|e| tunnel::classify_open_error(e, to)));
        let is_prohibited = matches!(channel, Err(HostError::NoForwarding { .. }));
        tunnels.push(channel.map(|channel| Tunnel::new(channel, timeout)));
        if is_blocked {
            channels.leave_hanging_tunnel();
        }
        if is_blocked || is_prohibited {
            break;
        }
    }
    tunnels
}
