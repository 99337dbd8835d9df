//! Tests an application's access to every member.

use std::sync::Arc;

use super::{ApplicationError, old_ca};
use crate::{
    app::{
        FailedTo, Result,
        cluster_file::LoadedCluster,
        connector::status_reader,
        launch::open_certificates,
        lock_file,
        machines::{restart_command, switched_off},
    },
    cluster::MemberName,
    logic::{
        connect::{Client, ClientAccess, outcome::Proof},
        side_ports::metrics_port,
    },
    pki::Pair,
    runtime::{
        engine::{
            connector::ssh::SshConnector,
            etcd::RequestError,
            status::client_test::{ClientTest, Entry},
        },
        ssh::https::TlsClient,
    },
};

pub(super) struct Tester<'a> {
    pub loaded: &'a LoadedCluster,
    client: &'a Client,
    server_name: Option<&'a str>,
    /// `None`: no member is asked, and each test returns no proof.
    ssh: Option<Arc<SshConnector>>,
}

impl<'a> Tester<'a> {
    pub(super) fn new(
        loaded: &'a LoadedCluster,
        client: &'a Client,
        server_name: Option<&'a str>,
        ssh: Option<SshConnector>,
    ) -> Self {
        Self { loaded, client, server_name, ssh: ssh.map(Arc::new) }
    }

    pub(super) fn is_offline(&self) -> bool {
        self.ssh.is_none()
    }

    pub(super) fn test_certificate(&self, cas: &[u8], pair: &Pair) -> Result<Option<Proof>> {
        let tls = TlsClient::new(cas, &pair.cert_pem, &pair.key_pem);
        self.test(Entry::ClientPort(tls.failed_to("load the certificate")?))
    }

    pub(super) fn test_metrics_port(&self) -> Result<Option<Proof>> {
        metrics_port(&self.loaded.cluster.etcd)
            .map_or(Ok(None), |port| self.test(Entry::MetricsPort(port)))
    }

    /// Whether members have another CA, and a newer copy of the folder has changed their nodes.
    pub(super) fn is_behind(&self, failures: &[(MemberName, RequestError)]) -> bool {
        let strangers = failures.iter().filter(|(_, error)| error.is_ca_mismatch());
        let strangers: Vec<_> = strangers.map(|(member, _)| member.as_str()).collect();
        let (Some(ssh), Ok(vault)) = (self.ssh.clone(), open_certificates(self.loaded)) else {
            return false;
        };
        lock_file::is_behind(self.loaded, &status_reader(self.loaded, vault, Some(ssh)), &strangers)
    }

    /// See [`old_ca::on_nodes`].
    pub(super) fn old_access(&self) -> Option<ClientAccess> {
        let ssh = self.ssh.clone()?;
        let vault = open_certificates(self.loaded).ok()?;
        old_ca::on_nodes(self.loaded, &status_reader(self.loaded, vault, Some(ssh)))
    }

    fn test(&self, entry: Entry) -> Result<Option<Proof>> {
        let loaded = self.loaded;
        let Some(ssh) = self.ssh.clone() else { return Ok(None) };
        // While the practice network is gone, its addresses may route to other hosts.
        if switched_off(loaded).len() == loaded.cluster.members.len() {
            return Err(ApplicationError::SwitchedOff { start: restart_command(loaded) }.into());
        }

        let test = ClientTest { entry, api: self.client.api(), server_name: self.server_name };
        let reader = status_reader(loaded, open_certificates(loaded)?, Some(ssh));
        reader.test_client(&test).map(Some).map_err(|failures| {
            let client = self.client.clone();
            let cluster = loaded.argument();
            let members = loaded.cluster.members.len();
            ApplicationError::NotServed { client, cluster, members, failures }.into()
        })
    }
}
