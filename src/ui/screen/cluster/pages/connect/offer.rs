//! The change to the cluster that an application may need: a firewall rule, or a metrics port.

use crate::{
    cluster::{Cluster, application::Application},
    logic::{
        connect::profile::{Api, Profile},
        side_ports::{METRICS_PORT, metrics_port},
    },
    ui::screen::{
        cluster::{Live, edits::EditKind},
        frame::{Context, addresses},
    },
};

pub(super) struct Offer {
    pub(super) edit: EditKind,
    /// The label of the key that opens the edit.
    pub(super) label: &'static str,
    /// The current state and the key that changes it, in sentences.
    pub(super) text: String,
    /// Without the change, the application is shut out or gets more access than it needs.
    pub(super) is_advised: bool,
}

pub(super) fn has_metrics_port(cx: &Context) -> bool {
    cx.inputs.cluster.as_ref().is_some_and(|cluster| metrics_port(&cluster.etcd).is_some())
}

fn reads_metrics(application: Application) -> bool {
    Profile::of(application).api == Api::Metrics
}

impl Offer {
    pub(super) fn find(cx: &Context, live: &Live, application: Application) -> Option<Self> {
        if !cx.capabilities.edit {
            return None;
        }

        let cluster = cx.inputs.cluster.as_ref()?;
        if reads_metrics(application) && !has_metrics_port(cx) {
            Some(Self::metrics_port(application))
        } else {
            Self::firewall_rule(live, cluster, application)
        }
    }

    fn metrics_port(application: Application) -> Self {
        let text = format!(
            "A certificate lets {application} read and delete keys too. Press a to serve \
             metrics on port {METRICS_PORT}, where it needs none."
        );
        Self { edit: EditKind::Monitoring, label: "metrics port", text, is_advised: true }
    }

    fn firewall_rule(live: &Live, cluster: &Cluster, application: Application) -> Option<Self> {
        let tools = live.firewalls.tools()?;
        let policy = live.firewalls.policy(cluster.firewall.as_ref()).ok()?;
        let (edit, sources) = if reads_metrics(application) {
            (EditKind::Monitoring, policy.metrics)
        } else {
            (EditKind::Clients(Some(application)), policy.clients)
        };

        if sources.is_empty() && !reads_metrics(application) && live.firewalls.admit_a_client() {
            let text = format!(
                "Your own rules in {tools} open the client port. If they leave out a machine that runs \
                 {application}, press a to add it."
            );
            return Some(Self { edit, label: "admit", text, is_advised: false });
        }

        let is_advised = sources.is_empty();
        let admitted = if is_advised { "no client".to_owned() } else { addresses::join(&sources) };
        let port = if reads_metrics(application) { " to the metrics port" } else { "" };
        let text = format!(
            "quorate's rules in {tools} admit {admitted}{port}. Press a to add the machines that run \
             {application}."
        );
        Some(Self { edit, label: "admit", text, is_advised })
    }
}
