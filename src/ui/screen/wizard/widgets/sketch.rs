//! The picture of an example cluster.

use ratatui::{buffer::Buffer, layout::Rect};

use crate::{
    cluster::quorum,
    logic::run_view::cluster::{ClusterHealth, ClusterState, Member, MemberState, Role},
    ui::screen::{
        frame::Context,
        kit::{Panel, Theme},
        run::widgets::picture,
    },
};

/// Draws numbered members. If they have a quorum, the first one that is up leads.
pub(crate) fn draw_example(cx: &Context, theme: &Theme, up: &[bool], area: Rect, buf: &mut Buffer) {
    let count = up.iter().filter(|is_up| **is_up).count();
    let leader = if count >= quorum(up.len()) { up.iter().position(|is_up| *is_up) } else { None };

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
