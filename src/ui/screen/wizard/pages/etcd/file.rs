//! The cluster file that the wizard's answers add up to.

use crate::ui::screen::{
    frame::{Context, cluster_file},
    kit::{Panel, RowWriter, Theme, text},
    wizard::{Answers, answers::etcd},
};

pub(crate) fn draw(cx: &Context, answers: &Answers, theme: &Theme, mut writer: RowWriter<'_>) {
    let panel = Panel::new("cluster.toml").subtitle("from your answers").active(true);
    let mut writer = panel.fill(theme, &mut writer, 0);
    let file = match etcd::cluster_file(answers) {
        Ok(cluster) => cluster.to_toml(),
        Err(message) => return writer.message(theme.error(), &message),
    };

    let lines = file.lines().filter(|line| !line.starts_with('#'));
    let rows: Vec<_> = lines.flat_map(|line| text::wrap_code(line, writer.width())).collect();
    cx.scroll.draw(&mut writer, |writer| {
        writer.lines(rows.iter().map(|row| cluster_file::highlight(row, theme)));
    });
    writer.overflow_hint(theme.more("PgDn"));
}
