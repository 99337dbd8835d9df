//! The cluster file that the wizard's answers add up to.

use ratatui::{
    layout::Rect,
    text::{Line, Span},
};

use super::{header::cells, overview, panel::Panel, row_writer::RowWriter, text, theme::Theme};
use crate::{
    screen::{Context, answers::etcd},
    spec::Spec,
};

const COLUMN_GAP: usize = 3;

/// Until the answers are complete, shows the steps that follow instead.
pub(crate) fn draw(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let (Ok(cluster), Ok(settings)) = (etcd::cluster(cx), cx.etcd.etcd()) else {
        return overview::draw(cx, theme, writer);
    };
    let file = Spec { used_for: etcd::purpose::current(&cx.etcd), ..Spec::new(cluster, settings) }
        .to_toml();
    let lines = file.lines().filter_map(|line| line.split(" #").next()).map(str::trim_end);
    let lines: Vec<_> = lines.filter(|line| !line.is_empty() && !line.starts_with('#')).collect();
    let (area, buf) = writer.take(writer.rows_left());
    let mut rest = Panel::inner(area);
    let columns: Vec<_> = lines.chunks(usize::from(rest.height).max(1)).collect();
    let width = |column: &[&str]| column.iter().map(|line| text::width(line)).max().unwrap_or(0);
    let needed: usize = columns.iter().map(|column| width(column) + COLUMN_GAP).sum();
    let is_whole = needed <= usize::from(rest.width) + COLUMN_GAP;
    let summary = if is_whole { "not saved yet" } else { "its beginning; not saved yet" };
    Panel::new("cluster.toml")
        .subtitle("from your answers")
        .summary(summary)
        .draw(theme, area, buf);
    for column in columns {
        if cells(width(column)) > rest.width {
            break;
        }
        let mut writer = RowWriter::new(rest, buf);
        for line in column {
            writer.line(highlight(line, theme));
        }
        let used = cells(width(column) + COLUMN_GAP).min(rest.width);
        rest = Rect { x: rest.x + used, width: rest.width - used, ..rest };
    }
}

fn highlight<'a>(line: &'a str, theme: &Theme) -> Line<'a> {
    match line.split_once('=') {
        Some((key, value)) => Line::from(vec![theme.muted(format!("{key}=")), value.into()]),
        None => Span::styled(line, theme.busy).into(),
    }
}
