//! The cluster file that the wizard's answers add up to.

use crate::{
    logic::spec::Spec,
    ui::screen::{
        frame::{Context, cluster_file},
        kit::{Panel, RowWriter, Theme, text},
        wizard::{
            Answers,
            answers::{clients, etcd},
        },
    },
};

pub(crate) fn draw(cx: &Context, answers: &Answers, theme: &Theme, mut writer: RowWriter<'_>) {
    let panel = Panel::new("cluster.toml").subtitle("from your answers").active(true);
    let mut writer = panel.fill(theme, &mut writer, 0);
    let file = match to_toml(answers) {
        Ok(file) => file,
        Err(message) => return writer.message(theme.error(), &message),
    };

    let lines = file.lines().filter(|line| !line.starts_with('#'));
    let rows: Vec<_> = lines.flat_map(|line| text::wrap_code(line, writer.width())).collect();
    cx.scroll.draw(&mut writer, |writer| {
        writer.lines(rows.iter().map(|row| cluster_file::highlight(row, theme)));
    });
    writer.overflow_hint(theme.more("PgDn"));
}

fn to_toml(answers: &Answers) -> Result<String, String> {
    let cluster = etcd::cluster(answers)?;
    let settings = answers.etcd.etcd()?;
    let used_for = etcd::purpose::current(&answers.etcd);
    let is_lab = etcd::purpose::is_lab(&answers.etcd);
    let firewall = clients::policy(answers).ok().flatten();
    Ok(Spec { firewall, used_for, is_lab, ..Spec::new(cluster, settings) }.to_toml())
}
