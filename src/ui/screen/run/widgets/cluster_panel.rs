//! The cluster's picture in a panel, with the count of members that are up.

use ratatui::{buffer::Buffer, layout::Rect};

use super::picture;
use crate::ui::screen::{
    frame::Context,
    kit::{Panel, Theme},
};

/// The height at which a panel of this width gives a round picture.
pub(crate) fn rows(width: u16) -> u16 {
    (width / 3).clamp(11, 19)
}

pub(crate) fn draw(cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    let cluster = cx.cluster();
    let mut summary = picture::summary(&cluster, theme);
    summary.extend(cluster.term.map(|term| theme.muted(format!(" · term {term}"))));
    let age = if cx.earlier_cluster().is_some() { "last seen" } else { "" };
    Panel::new("Cluster").subtitle(age).summary(summary).draw(theme, area, buf);
    picture::draw(cx, &cluster, theme, Panel::inner(area), buf);
}
