//! etcdctl's member list, or the same facts in 80 columns if it does not fit.

use ratatui::style::Style;

use super::{row_writer::RowWriter, text, theme::Theme};
use crate::{
    event::{
        RunState,
        observation::KnownMember,
        table::{member_table, predicted},
    },
    screen::Context,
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

/// The table with etcdctl's columns, or the narrow one if that is wider than `columns`.
#[must_use]
pub fn lines(run: &RunState, columns: usize) -> Vec<String> {
    let (mut members, learners) = members(run);
    let full: Vec<_> = member_table(&members, learners).lines().map(str::to_owned).collect();
    if full.iter().all(|line| text::width(line) <= columns) {
        return full;
    }
    members.sort_by_key(|member| member.id);
    compact_lines(&members, learners.then_some(LEARNER), columns)
}

pub(crate) fn draw(cx: &Context, _: &Theme, mut writer: RowWriter<'_>) {
    writer.rule("Member table", Style::new());
    let width = writer.width();
    for line in lines(&cx.run, width).into_iter().skip(cx.scroll_offset) {
        // The narrow table has a margin of its own.
        let has_margin = line.starts_with(' ') || text::width(&line) == width;
        writer.line(if has_margin { line } else { format!(" {line}") });
    }
}

/// The margin and the column of the IDs, in cells.
const ID_WIDTH: usize = 3 + 18;

/// The last column's title and cell formatter. The column is right-aligned.
pub(crate) type LastColumn<'a> = (&'a str, &'a dyn Fn(&KnownMember) -> String);

const LEARNER: LastColumn<'_> = ("LEARNER", &|member| member.learner.to_string());

/// Formats the table to fit `width`. A member's peer and client URLs usually share an address,
/// which is shown once. If they differ or do not fit, every member takes several rows.
pub(crate) fn compact_lines(
    members: &[KnownMember],
    last: Option<LastColumn<'_>>,
    width: usize,
) -> Vec<String> {
    let status =
        |member: &KnownMember| if member.name.is_empty() { "unstarted" } else { "started" };
    let status_width = members.iter().map(|m| status(m).len()).max().unwrap_or_default() + 2;
    let widest = |measure: &dyn Fn(&KnownMember) -> usize| {
        members.iter().map(measure).max().unwrap_or_default()
    };
    let title = last.map_or("", |(title, _)| title);
    let last = |member: &KnownMember| last.map(|(_, cell)| cell(member)).unwrap_or_default();
    let longest = widest(&|m| text::width(&m.name)).max(4) + 2;
    let name_width = longest.min(width.saturating_sub(ID_WIDTH + status_width + title.len()));
    let address = widest(&|m| shared_address(m).map_or(usize::MAX, |a| a.len())).max(21);
    let one_row = (ID_WIDTH + status_width + longest + 1 + widest(&|m| last(m).len()))
        .saturating_add(address)
        <= width;
    let line = |cells: [&str; 5]| {
        let [id, status, member_name, address, last] = cells;
        let lead = format!(
            "   {id:<18}{status:<status_width$}{}",
            text::pad_to_width(member_name, name_width)
        );
        let rest = width.saturating_sub(text::width(&lead) + text::width(last));
        format!("{lead}{}{last}", text::pad_to_width(address, rest)).trim_end().to_owned()
    };
    let addresses = if one_row { "PEER AND CLIENT ADDRS" } else { "" };
    let mut lines = vec![line(["ID", "STATUS", "NAME", addresses, title])];
    for member in members {
        let address = shared_address(member).filter(|_| one_row).unwrap_or_default();
        let id = member.id.to_string();
        lines.push(line([&id, status(member), &member.name, &address, &last(member)]));
        if !one_row {
            let truncated = text::width(&member.name) > name_width;
            let detail_rows = [
                ("name  ", member.name.clone()),
                ("peer  ", member.peer_urls.join(",")),
                ("client", member.client_urls.join(",")),
            ];
            for (label, text) in detail_rows.into_iter().skip(usize::from(!truncated)) {
                let text = format!("     {label} {text}");
                lines.extend(text::wrap_code(&text, width.saturating_sub(1)));
            }
        }
    }
    lines
}

/// Merges a member's only peer and client URL if their hosts match: `https://192.0.2.1:2380,2379`.
fn shared_address(member: &KnownMember) -> Option<String> {
    let ([peer], [client]) = (member.peer_urls.as_slice(), member.client_urls.as_slice()) else {
        return None;
    };
    let ((host, _), (client_host, port)) = (peer.rsplit_once(':')?, client.rsplit_once(':')?);
    (host == client_host).then(|| format!("{peer},{port}"))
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
        insta::assert_snapshot!(compact_lines(&[five, two], Some(LEARNER), 80).join("\n"), @r"
        ID                STATUS   NAME        PEER AND CLIENT ADDRS          LEARNER
        3085a2e022f4d9b4  started  icc-etcd-5  https://198.18.30.36:2380,2379   false
        503dc7b516e412ac  started  icc-etcd-2  https://198.18.30.33:2380,2379   false
        ");
    }

    #[test]
    fn a_member_takes_more_rows_if_it_does_not_fit_in_one() {
        let peer = "[2001:db8:1234:5678:9abc:def0:1234:5678]";
        let long = member("3085a2e022f4d9b4", "icc-etcd-5", peer, peer);
        insta::assert_snapshot!(compact_lines(&[long], Some(LEARNER), 80).join("\n"), @r"
        ID                STATUS   NAME                                       LEARNER
        3085a2e022f4d9b4  started  icc-etcd-5                                   false
          peer   https://[2001:db8:1234:5678:9abc:def0:1234:5678]:2380
          client https://[2001:db8:1234:5678:9abc:def0:1234:5678]:2379
        ");
        let two_addresses = member("503dc7b516e412ac", "icc-etcd-2", "198.18.30.33", "10.0.0.2");
        insta::assert_snapshot!(compact_lines(&[two_addresses], None, 80).join("\n"), @r"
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
            let lines = compact_lines(std::slice::from_ref(&long), Some(LEARNER), width);
            assert!(lines.iter().all(|line| text::width(line) <= width), "{width}: {lines:?}");
            let all = lines.concat();
            for part in ["3085a2e022f4d9b4", name, "198.18.30.36:2380", "2379", "false"] {
                assert!(all.contains(part), "{width}: {part} is missing in {lines:?}");
            }
        }
    }
}
