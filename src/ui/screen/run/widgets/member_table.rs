//! etcdctl's member list, or the same facts in 80 columns if it does not fit.

pub(crate) mod live;
mod response;

use crate::{
    cluster::url::Url,
    event::{
        RunState,
        observation::KnownMember,
        table::{member_table, predicted},
    },
    ui::screen::{
        frame::{Context, Overlay},
        kit::{panel::Panel, row_writer::RowWriter, text, theme::Theme},
    },
};

/// Returns the first responder's member list, or the planned one if no member has responded. The
/// flag is set if that etcd version supports learners.
pub(crate) fn members(run: &RunState) -> (Vec<KnownMember>, bool) {
    let responder = run.nodes.iter().find_map(|n| n.member.as_ref());
    if let Some(member) = responder {
        return (member.knows.clone(), member.version.knows_learners());
    }
    let plans = run.nodes.iter().map(|n| &n.plan);
    let planned: Vec<_> = plans.map(|p| (p.name.clone(), p.address, p.id)).collect();
    (predicted(&planned), true)
}

/// The latest member list that etcd has reported, or else [`members`].
pub(crate) fn latest(cx: &Context) -> (Vec<KnownMember>, bool) {
    let (verified, has_learners) = members(&cx.run);
    let listed: Vec<_> =
        cx.cluster().members.into_iter().filter_map(|member| member.entry).collect();
    (if listed.is_empty() { verified } else { listed }, has_learners)
}

/// The table with etcdctl's columns, or the narrow one if that is wider than `columns`.
pub fn lines(run: &RunState, columns: usize) -> Vec<String> {
    format(members(run), columns)
}

fn format((mut members, has_learners): (Vec<KnownMember>, bool), columns: usize) -> Vec<String> {
    let full: Vec<_> = member_table(&members, has_learners).lines().map(str::to_owned).collect();
    if full.iter().all(|line| text::width(line) <= columns) {
        return full;
    }
    members.sort_by_key(|member| member.id);
    compact_lines(&members, has_learners, columns)
}

pub(crate) fn draw(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let panel = Panel::new("Member table").subtitle("etcdctl member list");
    let is_overlay = cx.overlay == Some(Overlay::Table);
    let mut writer = panel.active(is_overlay).fill(theme, &mut writer, 0);
    let (members, has_learners) = latest(cx);
    let mut lines = format((members, has_learners), writer.width());
    if has_learners && is_overlay && cx.is_lab() {
        lines.push(String::new());
        lines.extend(text::wrap(LEARNER_NOTE, writer.width(), "", ""));
    }

    let content = |writer: &mut RowWriter<'_>| writer.lines(lines.iter().map(String::as_str));
    if is_overlay {
        cx.scroll.draw(&mut writer, content);
    } else {
        content(&mut writer);
    }
    writer.overflow_hint(theme.more(if is_overlay { "PgDn" } else { "t" }));
}

const ID_WIDTH: usize = 18;
const LEARNER: &str = "LEARNER";
const LEARNER_NOTE: &str = "A learner is a new member that gets the data, but has no vote yet.";

/// Formats the table to fit `width`. The client URLs are usually at the peer URLs' addresses, which
/// a last line says. Otherwise, or if a row is too long, every member takes several rows.
fn compact_lines(members: &[KnownMember], has_learners: bool, width: usize) -> Vec<String> {
    let learner_title = if has_learners { LEARNER } else { "" };
    let layout = CompactLayout::new(members, width.saturating_sub(learner_title.len()));

    let mut lines = vec![layout.row(["ID", "STATUS", "NAME", "PEER ADDRS", learner_title])];
    for member in members {
        let id = member.id.to_string();
        let peers = member.peer_urls.join(",");
        let learner = if has_learners { member.learner.to_string() } else { String::new() };
        lines.push(layout.row([&id, status(member), &member.name, &peers, &learner]));
        if layout.client_note.is_none() {
            lines.extend(detail_lines(member, layout.name_width, width));
        }
    }
    lines.extend(layout.client_note);
    lines
}

struct CompactLayout {
    status_width: usize,
    /// Without the gap that follows the name.
    name_width: usize,
    /// Zero if the URLs get rows of their own.
    peers_width: usize,
    /// `None` if the URLs get rows of their own.
    client_note: Option<String>,
}

impl CompactLayout {
    /// `width` excludes the last column, LEARNER.
    fn new(members: &[KnownMember], width: usize) -> Self {
        let status_width = column_width(members, |member| status(member).len());
        let full_name_width = column_width(members, |member| text::width(&member.name).max(4));
        let peers_width = column_width(members, |member| text::width(&member.peer_urls.join(",")));

        let available = width.saturating_sub(ID_WIDTH + status_width);
        let fits_one_row = full_name_width + peers_width <= available;
        let client_note = if fits_one_row { client_note(members) } else { None };
        Self {
            status_width,
            name_width: full_name_width.min(available).saturating_sub(2),
            peers_width: if client_note.is_some() { peers_width } else { 0 },
            client_note,
        }
    }

    fn row(&self, [id, status, name, peers, learner]: [&str; 5]) -> String {
        let status_width = self.status_width;
        let name = text::pad_to_width(&text::fit_end(name, self.name_width), self.name_width + 2);
        let peers = text::pad_to_width(peers, self.peers_width);
        let row = format!("{id:<ID_WIDTH$}{status:<status_width$}{name}{peers}{learner}");
        row.trim_end().to_owned()
    }
}

/// The widest cell of a column, plus the gap that follows it.
fn column_width(members: &[KnownMember], cell_width: impl Fn(&KnownMember) -> usize) -> usize {
    members.iter().map(cell_width).max().unwrap_or_default() + 2
}

fn status(member: &KnownMember) -> &'static str {
    if member.name.is_empty() { "unstarted" } else { "started" }
}

/// A member's URLs, and its name if the table's row has truncated it.
fn detail_lines(member: &KnownMember, name_width: usize, width: usize) -> Vec<String> {
    let mut details = Vec::new();
    if text::width(&member.name) > name_width {
        details.push(format!("  name   {}", member.name));
    }
    details.push(format!("  peer   {}", member.peer_urls.join(",")));
    details.push(format!("  client {}", member.client_urls.join(",")));
    details.iter().flat_map(|detail| text::wrap_code(detail, width)).collect()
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

#[cfg(test)]
mod tests {
    use super::*;

    fn member(id: &str, name: &str, peer: &str, client: &str) -> KnownMember {
        KnownMember {
            id: id.parse().unwrap(),
            name: name.to_owned(),
            peer_urls: vec![format!("https://{peer}:2380")],
            client_urls: vec![format!("https://{client}:2379")],
            learner: false,
        }
    }

    #[test]
    fn every_column_fits_in_80_cells() {
        let five = member("3085a2e022f4d9b4", "icc-etcd-5", "198.18.30.36", "198.18.30.36");
        let two = member("503dc7b516e412ac", "icc-etcd-2", "198.18.30.33", "198.18.30.33");
        insta::assert_snapshot!(compact_lines(&[five, two], true, 80).join("\n"), @r"
        ID                STATUS   NAME        PEER ADDRS                 LEARNER
        3085a2e022f4d9b4  started  icc-etcd-5  https://198.18.30.36:2380  false
        503dc7b516e412ac  started  icc-etcd-2  https://198.18.30.33:2380  false
        clients: the same addresses, port 2379
        ");
    }

    #[test]
    fn a_member_takes_more_rows_if_it_does_not_fit_in_one() {
        let peer = "[2001:db8:1234:5678:9abc:def0:1234:5678]";
        let long = member("3085a2e022f4d9b4", "icc-etcd-5", peer, peer);
        insta::assert_snapshot!(compact_lines(&[long], true, 80).join("\n"), @r"
        ID                STATUS   NAME        LEARNER
        3085a2e022f4d9b4  started  icc-etcd-5  false
          peer   https://[2001:db8:1234:5678:9abc:def0:1234:5678]:2380
          client https://[2001:db8:1234:5678:9abc:def0:1234:5678]:2379
        ");
        let two_addresses = member("503dc7b516e412ac", "icc-etcd-2", "198.18.30.33", "10.0.0.2");
        insta::assert_snapshot!(compact_lines(&[two_addresses], false, 80).join("\n"), @r"
        ID                STATUS   NAME
        503dc7b516e412ac  started  icc-etcd-2
          peer   https://198.18.30.33:2380
          client https://10.0.0.2:2379
        ");
    }

    #[test]
    fn nothing_is_lost_at_any_width() {
        let name = "a-member-with-a-rather-long-name";
        let long = member("3085a2e022f4d9b4", name, "198.18.30.36", "198.18.30.36");
        for width in 60..130 {
            let lines = compact_lines(std::slice::from_ref(&long), true, width);
            assert!(lines.iter().all(|line| text::width(line) <= width), "{width}: {lines:?}");
            let all = lines.concat();
            for part in ["3085a2e022f4d9b4", name, "198.18.30.36:2380", "2379", "false"] {
                assert!(all.contains(part), "{width}: {part} is missing in {lines:?}");
            }
        }
    }
}
