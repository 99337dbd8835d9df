//! The table as etcdctl prints it, or the same facts in 80 columns if that does not fit.

use super::{client_note, column::Column, row::Row};
use crate::{
    logic::{
        run_view::{RunView, table::member_table},
        survey::observation::KnownMember,
    },
    ui::screen::{
        frame::{Context, Overlay},
        kit::{Panel, RowWriter, Theme, text},
    },
};

const GAP: usize = 2;
const ID_WIDTH: usize = 18;
const LEARNER_NOTE: &str = "A learner is a new member that gets the data, but has no vote yet.";

/// The table with etcdctl's columns, or the narrow one if that is wider than `columns`.
pub fn lines(run: &RunView, columns: usize) -> Vec<String> {
    format(super::members(run), columns)
}

fn format((mut members, has_learners): (Vec<KnownMember>, bool), columns: usize) -> Vec<String> {
    let full: Vec<_> = member_table(&members, has_learners).lines().map(str::to_owned).collect();
    if full.iter().all(|line| text::width(line) <= columns) {
        return full;
    }
    members.sort_by_key(|member| member.id);
    compact_lines(&members, has_learners, columns)
}

pub(crate) fn draw_overlay(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let panel = Panel::new("Member table").subtitle("etcdctl member list");
    let is_overlay = cx.overlay == Some(Overlay::Table);
    let mut writer = panel.active(is_overlay).fill(theme, &mut writer, 0);
    let (members, has_learners) = super::shown(cx);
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

/// Formats the table to fit `width`. The client URLs are usually at the peer URLs' addresses, which
/// a last line says. Otherwise, or if a row is too long, every member takes several rows.
fn compact_lines(members: &[KnownMember], has_learners: bool, width: usize) -> Vec<String> {
    let theme = Theme::new(false);
    let cell = |column: Column, member| column.cell(&Row::listed(member), &theme).to_string();
    let widest = |column| {
        let widths = members.iter().map(|member| text::width(&cell(column, member)));
        widths.max().unwrap_or_default() + GAP
    };

    let learner = has_learners.then_some((Column::Learner, Column::Learner.title().len()));
    let fixed = ID_WIDTH + widest(Column::Started) + learner.map_or(0, |(_, width)| width);
    let available = width.saturating_sub(fixed);
    let whole_name = widest(Column::Name).max(Column::Name.title().len() + GAP);
    let note = client_note(members).filter(|_| whole_name + widest(Column::PeerUrls) <= available);
    let name_width = whole_name.min(available).saturating_sub(GAP);

    let mut columns = vec![
        (Column::Id, ID_WIDTH),
        (Column::Started, widest(Column::Started)),
        (Column::Name, name_width + GAP),
    ];
    columns.extend(note.as_ref().map(|_| (Column::PeerUrls, widest(Column::PeerUrls))));
    columns.extend(learner);
    let line = |text_of: &dyn Fn(Column) -> String| {
        let padded = columns.iter().map(|(column, width)| match column {
            Column::Name => {
                text::pad_to_width(&text::fit_end(&text_of(*column), name_width), *width)
            }
            _ => text::pad_to_width(&text_of(*column), *width),
        });
        padded.collect::<String>().trim_end().to_owned()
    };

    let mut lines = vec![line(&|column| column.title().to_owned())];
    for member in members {
        lines.push(line(&|column| cell(column, member)));
        if note.is_none() {
            lines.extend(detail_lines(member, name_width, width));
        }
    }
    lines.extend(note);
    lines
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
