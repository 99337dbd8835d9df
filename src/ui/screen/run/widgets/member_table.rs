//! The member table. `row` and `column` are its model, and `panel` draws it on the pages.
//!
//! `listing` is for `t`, and for the summary after the screen has closed. It has only etcdctl's
//! columns: in etcdctl's own format, or else in a narrow one that is made from the model.

mod column;
mod listing;
mod panel;
mod response;
mod row;

pub(crate) use self::{
    listing::draw_overlay,
    panel::{draw, height, readings},
};
pub use self::{listing::lines, response::ResponseTimes};
use crate::{
    cluster::url::Url,
    logic::{
        run_view::{RunView, table},
        survey::observation::KnownMember,
    },
    ui::screen::frame::Context,
};

/// Returns the first responder's member list, or the planned one if no member has responded. The
/// flag is set if that etcd version supports learners.
pub(crate) fn members(run: &RunView) -> (Vec<KnownMember>, bool) {
    let responder = run.nodes.iter().find_map(|n| n.member.as_ref());
    if let Some(member) = responder {
        return (member.members.clone(), member.version.knows_learners());
    }
    let plans = run.nodes.iter().map(|n| &n.plan);
    let planned: Vec<_> = plans.map(|p| (p.name.clone(), p.address, p.id)).collect();
    (table::predicted(&planned), true)
}

/// The latest member list that etcd has reported, or else [`members`].
pub(crate) fn latest(cx: &Context) -> (Vec<KnownMember>, bool) {
    let (verified, has_learners) = members(&cx.run);
    let listed: Vec<_> =
        cx.cluster().members.into_iter().filter_map(|member| member.entry).collect();
    (if listed.is_empty() { verified } else { listed }, has_learners)
}

/// The member list to show: [`latest`], but never a prediction in place of someone else's list.
pub(crate) fn shown(cx: &Context) -> (Vec<KnownMember>, bool) {
    let (latest, has_learners) = latest(cx);
    let is_reported = cx.cluster().members.iter().any(|member| member.entry.is_some());
    let foreign = table::foreign(&cx.run).filter(|_| !is_reported);
    (foreign.map_or(latest, <[_]>::to_vec), has_learners)
}

/// A note that replaces the column of client URLs. `None` unless all started members serve clients
/// at their peer address, on the same port.
fn client_note(members: &[KnownMember]) -> Option<String> {
    let started = members.iter().filter(|member| !member.client_urls.is_empty());
    let mut ports = started.map(client_port);
    let first = ports.next()??;
    let is_shared = ports.all(|port| port == Some(first));
    is_shared.then(|| format!("clients: the same addresses, port {first}"))
}

/// `None` unless the member has one client URL, which differs from its peer URL only in the port.
fn client_port(member: &KnownMember) -> Option<u16> {
    let ([peer], [client]) = (member.peer_urls.as_slice(), member.client_urls.as_slice()) else {
        return None;
    };
    let peer = Url::parse(peer)?;
    let client = Url::parse(client)?;
    (peer.host == client.host && peer.has_tls == client.has_tls).then_some(client.port)
}
