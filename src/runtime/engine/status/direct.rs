//! Connections from this computer to a member, without SSH.

use std::{io, net::SocketAddr, time::Duration};

use crate::runtime::ssh::{
    ByteStream, Call, Cancel, Host, HostError, ScriptOutput, Stream, network::Network,
};

/// The timeout for connecting, and for each response.
const TIMEOUT: Duration = Duration::from_secs(2);

/// A [`Host`] that dials from this computer. It cannot run scripts.
pub(super) struct DirectHost<'a> {
    network: &'a Network,
    has_dialed: bool,
    has_connected: bool,
    /// This computer's routing table has no way to the member.
    pub(super) lacks_route: bool,
}

impl<'a> DirectHost<'a> {
    pub(super) fn new(network: &'a Network) -> Self {
        Self { network, has_dialed: false, has_connected: false, lacks_route: false }
    }

    /// Whether no connection could be opened. A refusal counts too, because a firewall's REJECT looks
    /// like a closed port (iptables-extensions(8)).
    pub(super) fn is_shut_out(&self) -> bool {
        self.has_dialed && !self.has_connected
    }
}

impl Host for DirectHost<'_> {
    fn run(
        &mut self,
        _: &[Call<'_>],
        _: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError> {
        Err(needs_root())
    }

    fn dial(&mut self, to: SocketAddr, _: Duration) -> Result<Box<dyn ByteStream + '_>, HostError> {
        let connected = self.network.connect(to, TIMEOUT, &Cancel::default()).and_then(|wire| {
            wire.set_read_timeout(Some(TIMEOUT))?;
            wire.set_nodelay(true)?;
            Ok(wire)
        });
        self.has_dialed = true;
        self.has_connected |= connected.is_ok();
        self.lacks_route = connected
            .as_ref()
            .is_err_and(|error| error.kind() == io::ErrorKind::NetworkUnreachable);

        match connected {
            Ok(wire) => Ok(Box::new(wire)),
            Err(error) if error.kind() == io::ErrorKind::ConnectionRefused => {
                Err(HostError::Unreachable { to, reason: error.to_string() })
            }
            Err(_) => Err(HostError::TimedOut { after: TIMEOUT }),
        }
    }
}

/// Why a query that wants to run `etcdctl` fails on a host that only dials.
pub(super) fn needs_root() -> HostError {
    HostError::NoRoot("it answers, but has authentication on or its JSON gateway off".to_owned())
}
