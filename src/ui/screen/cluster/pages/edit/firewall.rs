//! The edits that let other machines in: clients, and monitoring with its metrics port.

use std::collections::BTreeSet;

use super::{
    fields::{Control, Fields, Mistake},
    proposal,
};
use crate::{
    app::edits::ClusterFile,
    cluster::{
        CLIENT_PORT, Cluster,
        file::edit::{Edit, list_items},
        firewall::Network,
        url::Url,
    },
    logic::side_ports::{METRICS_FLAG, METRICS_PORT, METRICS_URL, metrics_port},
    ui::screen::{cluster::Live, frame::addresses},
};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Port {
    Client,
    Metrics,
}

/// Returns the cluster file's text after adding and removing the typed addresses for `port`.
pub(super) fn edit(
    port: Port,
    fields: &Fields,
    live: &Live,
    file: &ClusterFile,
) -> Result<String, Mistake> {
    if port == Port::Client && file.cluster.firewall.is_none() && live.firewalls.has_no_firewalls()
    {
        let message =
            "There is no firewall on the nodes for quorate to open. Press Esc to go back.";
        return Err(Control::Add.mistake(message));
    }

    let networks =
        |id: Control| addresses::networks(fields.text(id)).map_err(|why| id.mistake(why));
    let add = networks(Control::Add)?;
    let remove = networks(Control::Remove)?;
    let apply = |edit: Edit<'_>, text: &str| proposal::apply(edit, text, Control::Add);

    let mut text = file.text.clone();
    if port == Port::Metrics && metrics_port(&file.cluster.etcd).is_none() {
        let value =
            &urls_with_metrics_port(&file.cluster).map_err(|why| Control::Add.mistake(why))?;
        text = apply(Edit::Setting { flag: METRICS_FLAG, value }, &text)?;
    }
    if add.is_empty() && remove.is_empty() {
        if text == file.text {
            return Err(Control::Add.mistake("Type an address to add or to remove."));
        }
        return Ok(text);
    }

    let in_file = file.cluster.firewall.as_ref();
    let mut policy = live.firewalls.policy(in_file).map_err(|why| Control::Add.mistake(why))?;
    let sources = if port == Port::Client { &mut policy.clients } else { &mut policy.metrics };
    if let Some(unknown) = remove.difference(sources).next() {
        let message = format!("{unknown} is not in the list, so it cannot be removed.");
        return Err(Control::Remove.mistake(message));
    }
    *sources = &(&*sources | &add) - &remove;

    if port == Port::Client || in_file.is_none() {
        text = apply(Edit::Clients(&addresses::join(&policy.clients)), &text)?;
    }
    if port == Port::Metrics || in_file.is_none() {
        text = apply(Edit::Metrics(&addresses::join(&policy.metrics)), &text)?;
    }
    Ok(text)
}

/// The new value of the metrics flag: the file's URLs, plus a URL for the metrics port. That one
/// replaces any plain HTTP URL on the same port.
fn urls_with_metrics_port(cluster: &Cluster) -> Result<String, String> {
    let mut urls = Vec::new();
    for text in cluster.etcd.settings.get(METRICS_FLAG).into_iter().flat_map(|all| list_items(all))
    {
        match Url::parse(text).filter(|url| url.port == METRICS_PORT) {
            Some(url) if url.has_tls => {
                return Err(format!(
                    "Port {METRICS_PORT} already serves metrics with TLS. Under Change a setting, \
                     add an http URL with another port to {METRICS_FLAG}."
                ));
            }
            Some(_) => {}
            None => urls.push(text.to_owned()),
        }
    }
    urls.push(METRICS_URL.to_owned());
    Ok(urls.join(","))
}

pub(super) fn clients_help(live: &Live, file: &ClusterFile) -> String {
    let policy = live.firewalls.policy(file.cluster.firewall.as_ref());
    describe(CLIENT_PORT, policy.map(|policy| policy.clients), live)
}

pub(super) fn monitoring_help(live: &Live, file: &ClusterFile) -> String {
    let port = metrics_port(&file.cluster.etcd);
    let policy = live.firewalls.policy(file.cluster.firewall.as_ref());
    let admitted =
        describe(port.unwrap_or(METRICS_PORT), policy.map(|policy| policy.metrics), live);
    if port.is_some() {
        return admitted;
    }
    format!(
        "Each member restarts, one at a time, and then serves its metrics on port {METRICS_PORT}, \
         without a certificate. Existing certificates keep working. {admitted}"
    )
}

fn describe(port: u16, sources: Result<BTreeSet<Network>, String>, live: &Live) -> String {
    let admitted = match sources {
        _ if live.firewalls.has_no_firewalls() => {
            return format!("No node has firewalld or ufw, so port {port} needs no rule.");
        }
        Err(why) => why,
        Ok(sources) if sources.is_empty() => format!("quorate opens port {port} to none so far."),
        Ok(sources) => format!("quorate opens port {port} to {}.", addresses::join(&sources)),
    };

    let callers = live.firewalls.callers();
    let login_note = if callers.is_empty() {
        String::new()
    } else {
        format!(" Your SSH login comes from {}.", addresses::join(&callers))
    };
    format!("Separate addresses and subnets with commas. {admitted}{login_note}")
}
