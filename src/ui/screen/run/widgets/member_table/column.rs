//! The table's columns. To add one, add a variant, and list it in `Column::READINGS`, or in a
//! layout of `panel`.

use ratatui::text::{Line, Span};

use super::row::Row;
use crate::{
    base::units,
    logic::run_view::cluster::Role,
    ui::screen::{kit::Theme, run::widgets::picture},
};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Column {
    Id,
    Status,
    /// etcdctl's status, which only tells whether the member has ever started.
    Started,
    Name,
    PeerUrls,
    /// The peer URLs without their scheme.
    PeerAddresses,
    ClientUrls,
    /// The client URLs without their scheme.
    ClientAddresses,
    Role,
    Learner,
    Version,
    Database,
    Revision,
    Response,
}

impl Column {
    /// The columns that only a wide panel has, and that *Vital signs* always shows.
    pub(super) const READINGS: &[Self] = &[Self::Version, Self::Database, Self::Revision];

    pub(super) fn title(self) -> &'static str {
        match self {
            Self::Id => "ID",
            Self::Status | Self::Started => "STATUS",
            Self::Name => "NAME",
            Self::PeerUrls | Self::PeerAddresses => "PEER ADDRS",
            Self::ClientUrls | Self::ClientAddresses => "CLIENT ADDRS",
            Self::Role => "ROLE",
            Self::Learner => "LEARNER",
            Self::Version => "ETCD",
            Self::Database => "DB SIZE",
            Self::Revision => "REVISION",
            Self::Response => "RESPONSE",
        }
    }

    pub(super) fn is_number(self) -> bool {
        matches!(self, Self::Database | Self::Revision)
    }

    pub(super) fn cell(self, Row { member, live }: &Row, theme: &Theme) -> Line<'static> {
        let (entry, answer) = (member.entry.as_ref(), live.answer.as_ref());
        let cell = match self {
            Self::Id => member.id.map(|id| theme.muted(id.to_string()).into()),
            Self::Status => {
                let (symbol, style) = picture::state_look(member.state, theme);
                Some(Span::styled(format!("{symbol} {}", member.state.label()), style).into())
            }
            Self::Started => {
                Some(if member.name.is_empty() { "unstarted" } else { "started" }.into())
            }
            Self::Name => Some(member.name.clone().into()),
            Self::PeerUrls => entry.and_then(|entry| urls(&entry.peer_urls, true, theme)),
            Self::PeerAddresses => entry.and_then(|entry| urls(&entry.peer_urls, false, theme)),
            Self::ClientUrls => entry.and_then(|entry| urls(&entry.client_urls, true, theme)),
            Self::ClientAddresses => entry.and_then(|entry| urls(&entry.client_urls, false, theme)),
            Self::Role => Some(match member.role {
                Some(Role::Leader) => Span::styled("leader", theme.leader).into(),
                Some(Role::Follower) => theme.muted("follower").into(),
                None => Line::default(),
            }),

            Self::Learner => entry.map(|entry| entry.learner.to_string().into()),
            Self::Version => live.version.map(|version| version.to_string().into()),
            Self::Database => answer.map(|answer| units::bytes(answer.db_bytes).into()),
            Self::Revision => live.revision.map(|revision| revision.to_string().into()),
            Self::Response => live.responses.as_ref().and_then(|responses| responses.cell(theme)),
        };
        cell.unwrap_or_else(|| theme.muted("-").into())
    }
}

/// The URLs, with only their hosts bright. `None` if there are none.
fn urls(urls: &[String], with_scheme: bool, theme: &Theme) -> Option<Line<'static>> {
    let mut line = Line::default();
    for url in urls {
        if !line.spans.is_empty() {
            line.push_span(theme.muted(","));
        }

        let mut address = url.as_str();
        if let Some((scheme, rest)) = url.split_once("://") {
            if with_scheme {
                line.push_span(theme.muted(format!("{scheme}://")));
            }
            address = rest;
        }

        match address.rsplit_once(':') {
            Some((host, port)) => {
                line.push_span(host.to_owned());
                line.push_span(theme.muted(format!(":{port}")));
            }
            None => line.push_span(address.to_owned()),
        }
    }
    (!urls.is_empty()).then_some(line)
}
