//! Who quorate is to a member: the member at its node, and on the client port a client.

use openssl::error::ErrorStack;

use crate::{
    cluster::{CLIENT_PORT, MemberName},
    engine::vault::Vault,
    ssh::https::TlsClient,
    steps::certificates::{CERT, CLIENT_CERT, CLIENT_KEY, KEY},
};

/// The certificates to show, by port.
pub struct Identity {
    member: TlsClient,
    /// Where clients have a CA of their own.
    client: Option<TlsClient>,
    /// Members may still trust another CA.
    old_ca: bool,
}

impl Identity {
    /// That member's; `None` if the vault has no files of it.
    ///
    /// # Errors
    /// If OpenSSL cannot use them.
    #[must_use]
    pub fn of(vault: &Vault, member: &MemberName) -> Option<Result<Self, ErrorStack>> {
        let (files, key) = vault.tls(member)?;
        let ca = vault.old_ca.beside(&files.ca);
        let (ca, old_ca) = (ca.as_bytes(), vault.old_ca.is_known());
        let client = vault.client(member);
        let client = client.map(|(client, key)| TlsClient::new(ca, client.cert.as_bytes(), key));
        let member = TlsClient::new(ca, files.cert.as_bytes(), key);
        Some(member.and_then(|member| Ok(Self { member, client: client.transpose()?, old_ca })))
    }

    /// Whether clients have a certificate of their own.
    #[must_use]
    pub fn has_client(&self) -> bool {
        self.client.is_some()
    }

    /// Whether members may refuse it because they still trust another CA.
    #[must_use]
    pub fn has_old_ca(&self) -> bool {
        self.old_ca
    }

    /// The certificate and key of a client on the node itself.
    #[must_use]
    pub fn on_node(&self) -> [&'static str; 2] {
        if self.has_client() { [CLIENT_CERT, CLIENT_KEY] } else { [CERT, KEY] }
    }

    /// The same for an etcd that accepts clients from the members' CA.
    #[must_use]
    pub fn as_member(self) -> Self {
        Self { client: None, ..self }
    }

    /// What that port accepts.
    #[must_use]
    pub fn on(&self, port: u16) -> &TlsClient {
        self.client.as_ref().filter(|_| port == CLIENT_PORT).unwrap_or(&self.member)
    }
}
