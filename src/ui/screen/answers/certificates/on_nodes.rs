//! The search for certificates on the nodes, and the user's answer to what it finds.

use super::Folder;
use crate::{
    cluster::{Member, MemberName},
    event::words::list,
    runtime::fetch::{
        offer::Offer,
        search::{SearchRequest, SearchResult},
    },
    ui::screen::{
        Context, Effect, Job, JobError, PageId,
        answers::{
            access,
            etcd::purpose,
            nodes::{self, LoginResult},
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
    /// `None` until the user moves the selection.
    pub choice: Option<Choice>,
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

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Choice {
    Use,
    SearchAgain,
    Folder,
    NewCa,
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

    /// Whether the page is about the nodes' files, rather than a folder on this computer.
    pub fn is_shown(&self) -> bool {
        matches!(self.search, Search::AwaitingLogins | Search::Running(_)) || self.offer().is_some()
    }

    pub(crate) fn turn_off(&mut self) {
        let Self { has_found_any, has_seen_access, .. } = *self;
        *self = Self { has_found_any, has_seen_access, ..Self::default() };
    }
}

impl NamedFolder {
    /// Reads `NODE:FOLDER` or `USER@NODE:FOLDER`, as scp takes it, with a member's name or address.
    pub(super) fn parse(cx: &Context, text: &str) -> Option<Self> {
        let without_user = text.split_once('@').map_or(text, |(_, rest)| rest);
        members(cx).into_iter().find_map(|member| {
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

fn members(cx: &Context) -> Vec<Member> {
    let shared = cx.answers.access.login();
    let rows = nodes::members(&cx.answers.nodes.form).unwrap_or_default().into_iter();
    rows.map(|(name, address)| {
        let target = cx.answers.nodes.ssh_target(&name);
        Member { name, address, login: target.login.or(&shared), ssh_host: target.host }
    })
    .collect()
}

/// Searches the `named` folder, or else the usual ones.
pub(crate) fn start(cx: &mut Context, named: Option<NamedFolder>) -> Vec<Effect> {
    let state = &mut cx.answers.certificates.on_nodes;
    state.turn_off();
    if cx.capabilities.fetch {
        state.search = Search::AwaitingLogins;
        state.named = named;
    }
    advance(cx)
}

/// Begins a search that has waited, once every login has its result.
pub(crate) fn advance(cx: &mut Context) -> Vec<Effect> {
    let state = &cx.answers.certificates.on_nodes;
    if state.search != Search::AwaitingLogins {
        return Vec::new();
    }
    // Access is skipped while the logins are still being tried, as they are in a resumed draft.
    if cx.page == PageId::Certificates && !state.has_seen_access && access::has_prompts(cx) {
        cx.answers.certificates.on_nodes.search = Search::Off;
        return access::open(cx);
    }

    let members = members(cx);
    let only = state.named.as_ref().and_then(|named| named.node.as_ref());
    let mut nodes = Vec::new();
    for member in members.iter().filter(|member| only.is_none_or(|node| *node == member.name)) {
        match cx.answers.nodes.logins.get(&member.address) {
            Some(LoginResult::Pending) => return Vec::new(),
            Some(LoginResult::LoggedIn { .. }) => nodes.push(member.name.clone()),
            _ => {}
        }
    }
    if nodes.is_empty() {
        finish(cx, SearchResult::default());
        return Vec::new();
    }

    let folder = state.named.as_ref().map(NamedFolder::on_node);
    let request = Box::new(SearchRequest { members, nodes, folder, ca: None });
    cx.answers.certificates.on_nodes.search = Search::Running(request.clone());
    vec![Effect::Job(Job::SearchNodes(request))]
}

/// Takes the result of a search, unless a newer one has replaced it.
pub(crate) fn on_searched(cx: &mut Context, request: Box<SearchRequest>, result: SearchResult) {
    if cx.answers.certificates.on_nodes.search == Search::Running(request) {
        finish(cx, result);
    }
}

fn finish(cx: &mut Context, result: SearchResult) {
    let has_lab_files = result.offers.iter().any(|offer| offer.is_in_home && offer.has_lab_names());
    if has_lab_files && cx.page == PageId::Certificates {
        purpose::propose_lab(cx);
    }

    let state = &mut cx.answers.certificates;
    if let Some(NamedFolder { node: Some(node), path }) = &state.on_nodes.named
        && let Folder::Reading(request) = &state.folder
        && result.offers.is_empty()
    {
        let message = if result.searched.is_empty() {
            format!("quorate cannot log in to {node}. The Nodes page shows why.")
        } else {
            format!("{node} has no certificate for a member in {path}.")
        };
        state.folder = Folder::Failed(request.clone(), JobError::new(message));
    }

    if state.on_nodes.named.is_none() {
        state.on_nodes.has_found_any = !result.offers.is_empty();
    }
    state.on_nodes.search = Search::Done(result);
}

/// A sentence about a search of all nodes that has found nothing.
pub(crate) fn describe_empty_search(cx: &Context) -> Option<String> {
    let state = &cx.answers.certificates.on_nodes;
    let Search::Done(result) = &state.search else { return None };
    let place = match &state.named {
        Some(NamedFolder { node: Some(_), .. }) => return None,
        Some(_) => "that folder either",
        None => "your home or in /etc/etcd",
    };
    Some(match result.searched.as_slice() {
        [] => "quorate could not look on the machines, because no login has worked.".to_owned(),
        all if all.len() == members(cx).len() => {
            format!("The machines have no certificates in {place}.")
        }
        some => format!("No certificates in {place}, but only {} answered.", list(some)),
    })
}
