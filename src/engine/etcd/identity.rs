//! The TLS certificates that quorate presents to etcd.

use openssl::error::ErrorStack;

use crate::{
    cluster::{CLIENT_PORT, MemberName},
    engine::vault::Vault,
    script::layout::{CERT, CLIENT_CERT, CLIENT_KEY, KEY},
    ssh::https::TlsClient,
};

/// TLS clients for a member's peer port and client port.
pub struct TlsIdentity {
    member: TlsClient,
    /// Set if clients have a separate CA.
    client: Option<TlsClient>,
    /// A CA rotation is in progress.
    old_ca: bool,
}

impl TlsIdentity {
    /// Builds the identity for `member`. Returns `None` if the vault lacks its certificate.
    ///
    /// # Errors
    /// If OpenSSL rejects a certificate or key.
    #[must_use]
    pub fn for_member(vault: &Vault, member: &MemberName) -> Option<Result<Self, ErrorStack>> {
        let (files, key) = vault.tls(member)?;
        let ca = vault.old_ca.bundle_with(&files.ca);
        let old_ca = vault.old_ca.is_known();
        let client = vault.client(member);
        let client = client.map(|(client, key)| vault.tls_client(&ca, &client.cert, key));
        let member = vault.tls_client(&ca, &files.cert, key);
        Some(member.and_then(|member| Ok(Self { member, client: client.transpose()?, old_ca })))
    }

    /// Whether there is a separate client certificate.
    #[must_use]
    pub fn has_client(&self) -> bool {
        self.client.is_some()
    }

    /// Whether members may reject this identity because they still trust the old CA.
    #[must_use]
    pub fn has_old_ca(&self) -> bool {
        self.old_ca
    }

    /// Paths of the certificate and key that `etcdctl` uses on the node.
    #[must_use]
    pub fn node_paths(&self) -> [&'static str; 2] {
        if self.has_client() { [CLIENT_CERT, CLIENT_KEY] } else { [CERT, KEY] }
    }

    /// Drops the client certificate, so that the member certificate is used on both ports.
    #[must_use]
    pub fn without_client(self) -> Self {
        Self { client: None, ..self }
    }

    #[must_use]
    pub fn for_port(&self, port: u16) -> &TlsClient {
        self.client.as_ref().filter(|_| port == CLIENT_PORT).unwrap_or(&self.member)
    }
}
