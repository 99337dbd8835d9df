//! The certificates that quorate presents to etcd, and the endpoints at which it does.

use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use openssl::{error::ErrorStack, x509::X509};

use super::{connection::EtcdConnection, error::RequestError};
use crate::{
    cluster::{Member, MemberName},
    logic::{
        script::layout::{CERT, CLIENT_CERT, CLIENT_KEY, KEY, ROOT_USER_CERT, ROOT_USER_KEY},
        survey::{
            endpoint::{Endpoint, Port, is_all_plain},
            observation::KnownMember,
        },
    },
    runtime::{
        engine::vault::Vault,
        ssh::{
            ByteStream, Host,
            https::{PendingHandshake, TlsClient},
        },
    },
};

/// Why a member's certificate cannot be used. The message is a clause about the certificate.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    #[error("it is missing")]
    Missing,
    /// OpenSSL rejects the certificate, its key or the CA.
    #[error("its key does not match it, or a file is damaged")]
    Rejected(#[from] ErrorStack),
}

/// The certificate that each member has last presented on its client port, with its intermediates.
pub type ServedChains = BTreeMap<MemberName, Vec<X509>>;

/// TLS clients for the members' peer ports and client ports.
pub struct TlsIdentity {
    /// `None` if the cluster has no certificates from a CA.
    member: Option<TlsClient>,
    /// Set if clients have a separate CA.
    client: Option<TlsClient>,
    /// A CA rotation is in progress.
    old_ca: bool,
    has_root_user: bool,
    listed: Vec<KnownMember>,
    listeners: BTreeMap<MemberName, IpAddr>,
    served: Option<Arc<Mutex<ServedChains>>>,
}

impl TlsIdentity {
    /// Builds the identity for `member`. One that is not in the cluster file gets another member's
    /// certificates: all of them accept the same clients.
    ///
    /// # Errors
    /// If the certificate is missing, or OpenSSL rejects it or its key.
    pub fn for_member(vault: &Vault, member: &MemberName) -> Result<Self, IdentityError> {
        if vault.lacks_certificates()
            || (vault.member_pair(member).is_none() && is_all_plain(vault.listed_members()))
        {
            return Ok(Self::without_tls(vault));
        }

        let ca = trusted_cas(vault)?;
        let (cert, key) = vault.member_pair(member).ok_or(IdentityError::Missing)?;
        let client_for = |cert, key| vault.tls_client(&ca, cert, key);
        let client = vault.client_pair().map(|(cert, key)| client_for(cert, key));
        let member = Some(client_for(cert, key)?);
        Ok(Self { member, client: client.transpose()?, ..Self::without_tls(vault) })
    }

    /// An identity that sees a member's certificate, but opens no connection. See [`TlsClient::onlooker`].
    pub(crate) fn onlooker(vault: &Vault) -> Result<Self, IdentityError> {
        let member = Some(TlsClient::onlooker(trusted_cas(vault)?.as_bytes())?);
        Ok(Self { member, ..Self::without_tls(vault) })
    }

    fn without_tls(vault: &Vault) -> Self {
        Self {
            member: None,
            client: None,
            old_ca: vault.old_ca.is_known(),
            has_root_user: vault.has_root_user(),
            listed: vault.listed_members().to_vec(),
            listeners: vault.client_listeners(),
            served: None,
        }
    }

    /// Notes the certificate of each member that this identity connects to in `served`.
    #[must_use]
    pub fn recording(self, served: &Arc<Mutex<ServedChains>>) -> Self {
        Self { served: Some(Arc::clone(served)), ..self }
    }

    /// Whether there is a separate client certificate.
    pub fn has_client(&self) -> bool {
        self.client.is_some()
    }

    /// Whether members may reject this identity because they still trust the old CA.
    pub fn has_old_ca(&self) -> bool {
        self.old_ca
    }

    /// Paths of the certificates and keys that `etcdctl` tries on the node, the best first. The root
    /// user's may not be installed yet, or be from a CA that the member does not trust yet.
    pub fn node_pairs(&self) -> impl Iterator<Item = [&'static str; 2]> + use<> {
        let root_user = self.has_root_user.then_some([ROOT_USER_CERT, ROOT_USER_KEY]);
        let usual = if self.has_client() { [CLIENT_CERT, CLIENT_KEY] } else { [CERT, KEY] };
        root_user.into_iter().chain([usual])
    }

    /// Drops the client certificate, so that the member certificate is used on both ports.
    #[must_use]
    pub fn without_client(self) -> Self {
        Self { client: None, ..self }
    }

    pub fn endpoint(&self, member: &Member, port: Port) -> Endpoint {
        let listener = if port == Port::Client { self.listeners.get(&member.name) } else { None };
        Endpoint::listed(member, port, &self.listed).at_listener(listener)
    }

    /// Whether another node than the member's own can connect with this identity.
    pub fn can_reach(&self, member: &Member, port: Port) -> bool {
        let Endpoint { has_tls, address, .. } = self.endpoint(member, port);
        address.ip() == member.address.ip() && (!has_tls || self.member.is_some())
    }

    /// Connects from `host`. The timeout applies to connecting, and to each response.
    pub(crate) fn open<'h>(
        &self,
        host: &'h mut dyn Host,
        member: &Member,
        port: Port,
        timeout: Duration,
    ) -> Result<EtcdConnection<'h>, RequestError> {
        let wire = host.dial(self.endpoint(member, port).address, timeout)?;
        let record = |chain| {
            if let Some(served) = &self.served
                && port == Port::Client
            {
                served
                    .lock()
                    .unwrap_or_else(PoisonError::into_inner)
                    .insert(member.name.clone(), chain);
            }
        };
        Ok(EtcdConnection(self.start_handshake(wire, member, port)?.finish_and_inspect(record)?))
    }

    pub(crate) fn start_handshake<W: ByteStream>(
        &self,
        wire: W,
        member: &Member,
        port: Port,
    ) -> Result<PendingHandshake<W>, RequestError> {
        let Endpoint { has_tls, address, name } = self.endpoint(member, port);
        if !has_tls {
            return Ok(PendingHandshake::plain(wire, address.ip()));
        }

        let tls = match &self.client {
            Some(client) if port == Port::Client => Some(client),
            _ => self.member.as_ref(),
        };
        Ok(tls.ok_or(RequestError::NoCa)?.start_handshake(wire, address.ip(), name.as_deref())?)
    }
}

/// The CAs of the members' certificates, as PEM.
fn trusted_cas(vault: &Vault) -> Result<String, IdentityError> {
    let files = vault.node_files().values().next().ok_or(IdentityError::Missing)?;
    Ok(vault.old_ca.bundle_with(&files.ca).into_owned())
}
