//! The order of the wizard's pages, and moving between them.
//!
//! Pages with nothing to ask are skipped and shown as done. Going back never loses an answer.

use super::breadcrumbs::StepStatus;
use crate::screen::{
    Context, Effect, OpenedFrom, PageId,
    answers::{
        access, certificates, etcd,
        nodes::{self, Tried},
    },
};

/// The pages between Welcome and Review, in order, with their names in row 2 of the screen.
pub(crate) const PAGES: &[(PageId, &str)] = &[
    (PageId::Nodes, "Nodes"),
    (PageId::Access, "Access"),
    (PageId::Certificates, "Certificates"),
    (PageId::Etcd, "etcd"),
];

/// Whether you are setting up a new cluster: on the wizard's pages, or on the review after them.
pub(crate) fn is_open(cx: &Context) -> bool {
    let in_review = cx.page == PageId::Review && cx.can.back == Some(OpenedFrom::Pages);
    in_review || place(cx.page).is_some()
}

/// Whether the page has something to ask. If not, the wizard skips it.
fn asks(cx: &Context, page: PageId) -> bool {
    page != PageId::Access || access::asks(cx)
}

/// The page's index in `PAGES`.
pub(crate) fn place(page: PageId) -> Option<usize> {
    PAGES.iter().position(|(p, _)| *p == page)
}

pub(crate) fn go_to(cx: &mut Context, page: PageId) -> Vec<Effect> {
    cx.page = page;
    if page == PageId::Access {
        return access::open(cx);
    }
    // Logins are tried as soon as there are rows; rows already tried are skipped.
    let mut effects = nodes::try_rows(cx);
    if page == PageId::Certificates {
        effects.extend(certificates::opened(cx));
    }
    effects
}

/// Opens the next page with something to ask; after the last one, saves the cluster.
pub(crate) fn go_on(cx: &mut Context) -> Vec<Effect> {
    let from = place(cx.page).map_or(0, |index| index + 1);
    let mut after = PAGES.iter().skip(from).map(|(page, _)| *page);
    match after.find(|page| asks(cx, *page)) {
        Some(page) => go_to(cx, page),
        None => etcd::made(cx),
    }
}

/// Opens the previous page with something to ask, or Welcome if there is none.
pub(crate) fn go_back(cx: &mut Context) -> Vec<Effect> {
    let to = place(cx.page).unwrap_or_default();
    let mut before = PAGES.iter().take(to).rev().map(|(page, _)| *page);
    match before.find(|page| asks(cx, *page)) {
        Some(PageId::Access) => return access::open(cx),
        Some(page) => cx.page = page,
        None => cx.page = PageId::Welcome,
    }
    Vec::new()
}

/// The wizard's steps and their status. Pages with nothing to ask count as done.
pub(crate) fn stations(cx: &Context) -> Vec<(StepStatus, &'static str)> {
    let after = [(PageId::Review, "Review"), (PageId::Run, "Run")];
    let pages: Vec<_> = PAGES.iter().copied().chain(after).collect();
    let current = pages.iter().position(|(page, _)| *page == cx.page).unwrap_or_default();
    // Until one login has worked, nobody knows whether the Access page has anything to ask.
    let any_logged_in = cx.nodes.tried.values().any(|t| matches!(t, Tried::In { .. }));
    let status = |index: usize, page: PageId| match StepStatus::at(index, current) {
        StepStatus::Ahead if any_logged_in && !asks(cx, page) => StepStatus::Done,
        status => status,
    };
    pages.into_iter().enumerate().map(|(index, (page, name))| (status(index, page), name)).collect()
}
