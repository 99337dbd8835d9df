//! The cluster file that the wizard's answers add up to.

use super::{cluster_file, row_writer::RowWriter, theme::Theme};
use crate::{
    logic::spec::Spec,
    ui::screen::{
        Context,
        answers::{clients, etcd},
    },
};

/// Until the answers are complete, there is no file to show.
pub(crate) fn draw(cx: &Context, theme: &Theme, writer: RowWriter<'_>) {
    let Ok(cluster) = etcd::cluster(cx) else { return };
    let Ok(settings) = etcd::section(cx, &cluster) else { return };

    let used_for = etcd::purpose::current(&cx.answers.etcd);
    let is_lab = etcd::purpose::is_lab(&cx.answers.etcd);
    let firewall = clients::policy(cx).ok().flatten();
    let file = Spec { firewall, used_for, is_lab, ..Spec::new(cluster, settings) }.to_toml();
    cluster_file::draw(&file, "from your answers", "not saved yet", theme, writer);
}
