//! Pictures of clusters that do not exist yet: the wizard's answers, and an example.

use ratatui::{buffer::Buffer, layout::Rect};

use super::{panel::Panel, picture, theme::Theme};
use crate::{
    cluster::quorum,
    logic::run_view::cluster::{ClusterHealth, ClusterState, Member, MemberState, Role},
    ui::screen::{Context, answers::nodes, navigation::wizard},
};

/// Draws the members that the wizard has so far, or else the example.
pub(crate) fn draw(cx: &Context, theme: &Theme, area: Rect, buf: &mut Buffer) {
    if !wizard::is_open(cx) {
        return draw_example(cx, theme, &[true; 5], area, buf);
    }
    let (form, total) = (&cx.nodes.form, nodes::rows(&cx.nodes.form));
    let name = |row| form.text(row * nodes::COLUMNS).to_owned();
    let members = (0..total).map(|row| member(name(row), MemberState::NotStarted, None)).collect();
    let panel = Panel::new("Cluster").subtitle("from your answers");
    panel.summary(nodes::describe_tolerance(total)).draw(theme, area, buf);
    let cluster = ClusterState { members, ..ClusterState::default() };
    picture::draw(cx, &cluster, theme, Panel::inner(area), buf);
}

/// Draws numbered members. If they have a quorum, the first one that is up leads.
pub(crate) fn draw_example(cx: &Context, theme: &Theme, up: &[bool], area: Rect, buf: &mut Buffer) {
    let count = up.iter().filter(|is_up| **is_up).count();
    let leader = up.iter().position(|is_up| *is_up).filter(|_| count >= quorum(up.len()));
    let members = up.iter().enumerate().map(|(index, is_up)| {
        let (state, role) = match leader {
            _ if !is_up => (MemberState::Down, None),
            None => (MemberState::Waiting, None),
            Some(leader) if leader == index => (MemberState::Up, Some(Role::Leader)),
            Some(_) => (MemberState::Up, Some(Role::Follower)),
        };
        member(format!("member {}", index + 1), state, role)
    });
    let health = match leader {
        None => ClusterHealth::NoQuorum,
        Some(_) if count < up.len() => ClusterHealth::Degraded,
        Some(_) => ClusterHealth::Healthy,
    };
    let cluster = ClusterState { members: members.collect(), health, ..ClusterState::default() };
    let summary = picture::summary(&cluster, theme);
    Panel::new("Cluster").subtitle("an example").summary(summary).draw(theme, area, buf);
    picture::draw(cx, &cluster, theme, Panel::inner(area), buf);
}

fn member(name: String, state: MemberState, role: Option<Role>) -> Member {
    Member { name, state, is_voter: true, role, id: None, entry: None }
}
