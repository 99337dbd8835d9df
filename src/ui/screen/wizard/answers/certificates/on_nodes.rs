//! The search for certificates on the nodes, and the user's answer to what it finds.

use super::{Folder, View};
use crate::{
    base::words::list,
    cluster::{Member, MemberName},
    runtime::fetch::{
        offer::Offer,
        search::{SearchRequest, SearchResult},
    },
    ui::screen::{
        frame::{Context, Destination, JobError, PageId},
        wizard::{
            Answers, Effect, WizardJob,
            answers::{access, nodes::LoginResult},
        },
    },
};

#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct State {
    pub search: Search,
    /// The folder that the user has named, instead of the usual ones.
    pub named: Option<NamedFolder>,
    /// Index of the offer on the page.
    pub shown: usize,
    /// The members at the time of the search.
    members: Vec<Member>,
    /// The user has pressed Enter on the preselected new CA, which waits for an empty result.
    pub continues_if_empty: bool,
    /// The user has agreed that the shown offer's keys are copied.
    pub is_accepted: bool,
    /// The cluster is being saved, which copies them.
    pub is_fetching: bool,
    /// The usual folders have certificates, to which Esc leads back.
    pub has_found_any: bool,
    /// The user has had the chance to answer the logins' questions.
    pub has_seen_access: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Search {
    #[default]
    Off,
    AwaitingLogins,
    Running(Box<SearchRequest>),
    Done(SearchResult),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedFolder {
    /// `None` for all nodes.
    pub node: Option<MemberName>,
    /// As typed.
    pub path: String,
}

impl State {
    pub fn offers(&self) -> &[Offer] {
        match &self.search {
            Search::Done(result) => &result.offers,
            _ => &[],
        }
    }

    pub fn offer(&self) -> Option<&Offer> {
        self.offers().get(self.shown)
    }

    pub fn accepted(&self) -> Option<&Offer> {
        if self.is_accepted { self.offer() } else { None }
    }

    /// Whether `offer` looks like the files that a student was given. In etcd's own folders, these
    /// names are those of many a production cluster.
    pub(super) fn is_from_lab(&self, offer: &Offer) -> bool {
        let is_named_by_user = self.named.is_some() && !offer.folder.starts_with("/etc/");
        offer.has_lab_names() && (offer.is_in_home || is_named_by_user)
    }

    pub fn is_searching(&self) -> bool {
        matches!(self.search, Search::AwaitingLogins | Search::Running(_))
    }

    pub(crate) fn turn_off(&mut self) {
        let Self { has_found_any, has_seen_access, .. } = *self;
        *self = Self { has_found_any, has_seen_access, ..Self::default() };
    }
}

impl NamedFolder {
    /// Reads `NODE:FOLDER` or `USER@NODE:FOLDER`, as scp takes it, with a member's name or address.
    pub(super) fn parse(answers: &Answers, text: &str) -> Option<Self> {
        let without_user = text.split_once('@').map_or(text, |(_, rest)| rest);
        members(answers).into_iter().find_map(|member| {
            let ip = member.address.ip();
            let hosts = [member.name.to_string(), ip.to_string(), format!("[{ip}]"), member.host()];
            let path = hosts.iter().find_map(|host| {
                let prefix = format!("{host}:");
                text.strip_prefix(&prefix).or(without_user.strip_prefix(&prefix))
            })?;
            let path = if path.is_empty() { "~" } else { path };
            Some(Self { node: Some(member.name), path: path.to_owned() })
        })
    }

    /// Absolute, or relative to the home.
    fn on_node(&self) -> String {
        match self.path.strip_prefix('~') {
            Some(rest) => rest.split_once('/').map_or("", |(_, path)| path).to_owned(),
            None => self.path.clone(),
        }
    }
}

fn members(answers: &Answers) -> Vec<Member> {
    let shared = answers.access.login();
    let rows = answers.nodes.members().unwrap_or_default().into_iter();
    rows.map(|(name, address)| {
        let target = answers.nodes.ssh_target(&name, answers.access.user());
        Member {
            login: target.login.or(&shared),
            ssh_host: target.host,
            ..Member::new(name, address)
        }
    })
    .collect()
}

/// Searches again, unless the last search has the answer for the same members.
pub(super) fn refresh(cx: &Context, answers: &mut Answers) -> Vec<Effect> {
    let state = &answers.certificates.on_nodes;
    let is_complete = matches!(&state.search, Search::Done(result) if !result.offers.is_empty() || result.searched.len() == state.members.len());
    if is_complete && state.members == members(answers) {
        return Vec::new();
    }
    start(cx, answers, state.named.clone())
}

/// Searches the `named` folder, or else the usual ones.
pub(crate) fn start(
    cx: &Context,
    answers: &mut Answers,
    named: Option<NamedFolder>,
) -> Vec<Effect> {
    let state = &mut answers.certificates.on_nodes;
    state.turn_off();
    if cx.capabilities.fetch {
        state.search = Search::AwaitingLogins;
        state.named = named;
    }
    advance(cx, answers)
}

/// Begins a search that has waited, once every login has its result.
pub(crate) fn advance(cx: &Context, answers: &mut Answers) -> Vec<Effect> {
    let state = &answers.certificates.on_nodes;
    if state.search != Search::AwaitingLogins {
        return Vec::new();
    }
    // Access is skipped while the logins are still being tried, as they are in a resumed draft.
    if cx.page == PageId::CERTIFICATES && !state.has_seen_access && access::has_prompts(cx, answers)
    {
        answers.certificates.on_nodes.search = Search::Off;
        return access::open(cx, answers);
    }

    let members = members(answers);
    let only = state.named.as_ref().and_then(|named| named.node.as_ref());
    let mut nodes = Vec::new();
    for member in members.iter().filter(|member| only.is_none_or(|node| *node == member.name)) {
        match answers.nodes.logins.get(&member.address) {
            Some(LoginResult::Pending) => return Vec::new(),
            Some(LoginResult::LoggedIn { .. }) => nodes.push(member.name.clone()),
            _ => {}
        }
    }
    if nodes.is_empty() {
        return finish(cx, answers, SearchResult::default());
    }

    let folder = state.named.as_ref().map(NamedFolder::on_node);
    let request = Box::new(SearchRequest { members, nodes, folder, ca: None });
    answers.certificates.on_nodes.members.clone_from(&request.members);
    answers.certificates.on_nodes.search = Search::Running(request.clone());
    vec![Effect::Job(WizardJob::SearchNodes(request))]
}

/// Takes the result of a search, unless a newer one has replaced it.
pub(crate) fn on_searched(
    cx: &Context,
    answers: &mut Answers,
    request: Box<SearchRequest>,
    result: SearchResult,
) -> Vec<Effect> {
    if answers.certificates.on_nodes.search == Search::Running(request) {
        finish(cx, answers, result)
    } else {
        Vec::new()
    }
}

fn finish(cx: &Context, answers: &mut Answers, result: SearchResult) -> Vec<Effect> {
    let state = &mut answers.certificates;
    if let Some(NamedFolder { node: Some(node), path }) = &state.on_nodes.named
        && let Folder::Reading(request) = &state.folder
        && result.offers.is_empty()
    {
        let message = if result.searched.is_empty() {
            format!("quorate cannot log in to {node}. The Nodes page shows why.")
        } else {
            format!("{node} has no certificate for a member in {path}.")
        };
        state.fail(request.clone(), JobError::new(message));
    }

    if state.on_nodes.named.is_none() {
        state.on_nodes.has_found_any = !result.offers.is_empty();
    }
    let is_named = state.on_nodes.named.is_some();
    if result.offers.is_empty() {
        if state.view == View::Found {
            state.view = if is_named { View::Folder } else { View::Origins };
        }
    } else if is_named || (state.origin.is_none() && state.view != View::Here) {
        // A user who has begun to choose keeps the list, which gets one more entry.
        state.view = View::Found;
    }

    state.on_nodes.search = Search::Done(result);
    continue_if_none(cx, answers)
}

/// Carries out an early Enter on the new CA, once it is certain that there are no certificates.
pub(super) fn continue_if_none(cx: &Context, answers: &mut Answers) -> Vec<Effect> {
    let state = &mut answers.certificates;
    let has_any = !state.on_nodes.offers().is_empty() || state.here.contents().is_some();
    if state.is_searching() && !has_any {
        return Vec::new();
    }

    let continues = std::mem::take(&mut state.on_nodes.continues_if_empty) && !has_any;
    if continues && cx.page == PageId::CERTIFICATES {
        vec![Effect::Open(Destination::Next)]
    } else {
        Vec::new()
    }
}

/// A sentence about a search of all nodes that has found nothing.
pub(crate) fn describe_empty_search(answers: &Answers) -> Option<String> {
    let state = &answers.certificates.on_nodes;
    let Search::Done(result) = &state.search else { return None };
    let place = match &state.named {
        Some(NamedFolder { node: Some(_), .. }) => return None,
        Some(_) => "that folder either",
        None => "your home or in /etc/etcd",
    };
    Some(match result.searched.as_slice() {
        [] => "quorate could not look on the machines, because no login has worked.".to_owned(),
        all if all.len() == members(answers).len() && state.named.is_none() => {
            "The machines have none.".to_owned()
        }
        all if all.len() == members(answers).len() => {
            format!("The machines have no certificates in {place}.")
        }
        some => format!("No certificates in {place}, but only {} answered.", list(some)),
    })
}
