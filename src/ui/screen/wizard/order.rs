//! The order of the wizard's pages, and moving between them.
//!
//! Pages with nothing to ask are skipped. Going back reaches Access anyway, and loses no answer.

use super::{
    Answers, Effect, WizardDialog,
    answers::{
        access, certificates, clients,
        etcd::purpose,
        nodes::{self, silent},
    },
    save,
};
use crate::ui::screen::frame::{Context, PageId, StepStatus};

/// The pages between Welcome and Review, in order, with their breadcrumb labels.
pub(crate) const PAGES: &[(PageId, &str)] = &[
    (PageId::NODES, "Nodes"),
    (PageId::ACCESS, "Access"),
    (PageId::CERTIFICATES, "Certificates"),
    (PageId::ETCD, "etcd"),
    (PageId::CLIENTS, "Clients"),
];

/// Whether the current page belongs to the wizard, including its final review.
pub(crate) fn is_open(cx: &Context) -> bool {
    let in_review = cx.page == PageId::Review && cx.is_from_wizard();
    in_review || page_index(cx.page).is_some()
}

/// The wizard skips pages that need no input.
fn needs_input(cx: &Context, answers: &Answers, page: PageId) -> bool {
    match page {
        PageId::ACCESS => access::is_unfinished(cx, answers),
        PageId::CLIENTS => clients::is_asked(answers),
        _ => true,
    }
}

/// Whether the cluster can be saved from `page`: the pages after etcd's may all be skipped.
pub(super) fn may_save(page: PageId) -> bool {
    PAGES.iter().skip_while(|(id, _)| *id != PageId::ETCD).any(|(id, _)| *id == page)
}

/// Whether a page of the wizard is open that comes after the logins.
pub(crate) fn is_past_access(cx: &Context) -> bool {
    page_index(cx.page) > page_index(PageId::ACCESS)
}

/// The entry of `PAGES` to which `page` belongs.
pub(crate) fn step_of(page: PageId) -> Option<PageId> {
    PAGES.get(page_index(page)?).map(|(step, _)| *step)
}

/// The page's index in `PAGES`.
pub(crate) fn page_index(page: PageId) -> Option<usize> {
    let page = match page {
        PageId::HOST_KEYS => PageId::ACCESS,
        PageId::SETTINGS => PageId::ETCD,
        page => page,
    };
    PAGES.iter().position(|(p, _)| *p == page)
}

/// Starts the work that `page` needs. The pages of this list get no `Page::on_open`, because going
/// back must start nothing.
pub(crate) fn go_to(cx: &mut Context, answers: &mut Answers, page: PageId) -> Vec<Effect> {
    if page == PageId::CERTIFICATES {
        answers.certificates.on_nodes.has_seen_access = access::is_open(cx);
    }
    if page == PageId::ETCD {
        let has_lab_files = certificates::has_lab_files(answers);
        purpose::propose(&mut answers.etcd, has_lab_files);
    }
    cx.page = page;
    if page == PageId::ACCESS {
        return access::open(cx, answers);
    }
    // Logins are tried as soon as there are rows; rows already tried are skipped.
    let mut effects = nodes::start_logins(answers);
    if page == PageId::CERTIFICATES {
        effects.extend(certificates::on_open(cx, answers));
    }
    effects
}

/// Opens the next page with something to ask; after the last one, saves the cluster.
pub(crate) fn go_forward(cx: &mut Context, answers: &mut Answers) -> Vec<Effect> {
    let silent = silent::unaccepted(answers);
    if !silent.is_empty() && page_index(cx.page).is_some() {
        return vec![Effect::Ask(WizardDialog::Silent(silent))];
    }
    if let Some(address) = answers.nodes.take_latecomer()
        && let Some(page) = page_for_latecomer(cx, answers)
    {
        cx.notice = Some(format!("{} answers now.", answers.nodes.label(address)));
        return go_to(cx, answers, page);
    }

    let from = page_index(cx.page).map_or(0, |index| index + 1);
    let mut after = PAGES.iter().skip(from).map(|(page, _)| *page);
    match after.find(|page| needs_input(cx, answers, *page)) {
        Some(page) => go_to(cx, answers, page),
        None => save::start(cx, answers),
    }
}

/// A machine that answers late may need a login. It also brings its name, for which the user's own
/// certificates have not been checked.
fn page_for_latecomer(cx: &Context, answers: &Answers) -> Option<PageId> {
    if !is_past_access(cx) {
        None
    } else if access::is_unfinished(cx, answers) {
        Some(PageId::ACCESS)
    } else {
        certificates::are_own(answers).then_some(PageId::CERTIFICATES)
    }
}

/// Opens the previous page, or Welcome if there is none.
pub(crate) fn go_back(cx: &mut Context, answers: &mut Answers) -> Vec<Effect> {
    let to = page_index(cx.page).unwrap_or_default();
    let mut before = PAGES.iter().take(to).rev().map(|(page, _)| *page);
    match before.find(|page| *page == PageId::ACCESS || needs_input(cx, answers, *page)) {
        Some(PageId::ACCESS) => return access::reopen(answers),
        Some(page) => cx.page = page,
        None => cx.page = PageId::Welcome,
    }
    Vec::new()
}

/// The wizard's steps and their status. Access is done once every login works.
pub(crate) fn breadcrumbs(cx: &Context, answers: &Answers) -> Vec<(StepStatus, &'static str)> {
    let after = [(PageId::Review, "Review"), (PageId::Run, "Run")];
    let mut pages: Vec<_> = PAGES.iter().copied().chain(after).collect();
    pages.retain(|(page, _)| {
        *page != PageId::CLIENTS || cx.page == *page || clients::is_asked(answers)
    });
    let step = step_of(cx.page).unwrap_or(cx.page);
    let current = pages.iter().position(|(page, _)| *page == step).unwrap_or_default();

    let rows = access::rows(answers);
    let is_logged_in = rows.iter().all(|row| row.address.is_none() || row.is_logged_in());
    let status = |index: usize, page: PageId| match StepStatus::for_index(index, current) {
        StepStatus::Done if page == PageId::ACCESS && !is_logged_in => StepStatus::Pending,
        status => status,
    };
    pages.into_iter().enumerate().map(|(index, (page, name))| (status(index, page), name)).collect()
}
