//! The wizard's answers, saved if the user quits early.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{
    certificates,
    etcd::Setting,
    nodes::{self, Row, SavedRow},
};
use crate::{
    cluster::MemberName,
    logic::machine_list::{Entry, SshTarget},
    ui::screen::{
        frame::{Context, PageId},
        wizard::{
            Answers, Effect,
            order::{self, PAGES, go_to},
        },
    },
};

/// A stored format: add fields, but never rename them. It holds no secrets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Draft {
    /// The number of pages answered.
    pub done: usize,
    pub machines: Vec<SavedRow>,
    #[serde(flatten)]
    pub older: OlderRows,
    /// The SSH user; empty if none was given.
    pub user: String,
    /// The path of the SSH key, as typed.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub key_file: String,
    /// The certificate folder; empty if none was given.
    pub certificates: String,
    /// The user has chosen the certificates that are on the nodes.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub uses_node_certificates: bool,
    /// The etcd page's answers, under the keys of `etcd::stored`.
    pub etcd: BTreeMap<String, String>,
    /// The addresses that the firewalls admit, as typed.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub clients: String,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub admits_this_computer: bool,
}

/// The machines in a draft of quorate 0.6 or earlier.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct OlderRows {
    /// Names and addresses, as typed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub rows: Vec<(String, String)>,
    /// Host aliases for ssh, where they differ from the member's name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub aliases: BTreeMap<MemberName, String>,
    /// The way to log in, by the row's name, where it is not just the address.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub ssh: BTreeMap<String, SshTarget>,
}

impl OlderRows {
    /// Leaves out the rows that have only the name that the wizard suggested.
    fn to_saved(&self) -> impl Iterator<Item = SavedRow> {
        self.rows.iter().zip(1..).filter_map(|((name, address), number)| {
            let alias = name.parse().ok().and_then(|name: MemberName| self.aliases.get(&name));
            let target = self.ssh.get(name).cloned().unwrap_or_default();
            let entry = Entry::new(name, alias.unwrap_or(name), address, &target);
            let is_used = !entry.line.is_empty()
                && (!address.is_empty() || entry.line != format!("icc-etcd-{number}"));
            is_used.then(|| SavedRow { entry, ..SavedRow::default() })
        })
    }
}

impl Draft {
    /// The current answers; `None` if they are all still the defaults.
    pub fn unless_empty(cx: &Context, answers: &Answers) -> Option<Self> {
        let done = order::page_index(cx.page).unwrap_or_default();
        let initial = Answers { etcd: answers.etcd.defaults(), ..Answers::default() };
        let draft = Self::capture(answers, done);
        let empty = Self::capture(&initial, done);
        (draft != empty).then_some(draft)
    }

    pub(crate) fn capture(answers: &Answers, done: usize) -> Self {
        Self {
            done,
            machines: answers.nodes.rows().iter().filter_map(Row::to_saved).collect(),
            older: OlderRows::default(),
            user: answers.access.user().to_owned(),
            key_file: answers.access.key_file().to_owned(),
            certificates: answers.certificates.chosen_folder().to_owned(),
            uses_node_certificates: answers.certificates.on_nodes.is_accepted,
            clients: answers.clients.addresses.text().to_owned(),
            admits_this_computer: answers.clients.admits_this_computer,
            etcd: answers.etcd.to_draft(),
        }
    }

    /// The cluster's name, or "a cluster" if it has none yet.
    pub fn name(&self) -> &str {
        Setting::Name.find_in(&self.etcd).filter(|name| !name.is_empty()).unwrap_or("a cluster")
    }

    /// Puts the answers into the pages' forms.
    pub(crate) fn fill_in(&self, answers: &mut Answers) {
        let rows = self.machines.iter().cloned().chain(self.older.to_saved());
        answers.nodes = nodes::State::restore(rows);

        answers.access.set_user(&self.user);
        answers.access.set_key_file(&self.key_file);
        answers.certificates.restore_folder(&self.certificates);
        // Only a name that differs from the one for these machines is the user's own.
        if !answers.nodes.valid_members().is_empty() {
            nodes::suggest_cluster_name(answers);
        }
        answers.etcd.restore(&self.etcd);
        answers.clients.addresses.set(&self.clients);
        answers.clients.admits_this_computer = self.admits_this_computer;
    }

    /// Restores the answers and opens the page where the user left off.
    pub(crate) fn restore(self, cx: &mut Context, answers: &mut Answers) -> Vec<Effect> {
        self.fill_in(answers);
        let last_page = PAGES.get(self.done).or(PAGES.last()).map(|(page, _)| *page);
        answers.etcd.has_purpose |= last_page.is_some_and(order::may_save);

        let mut effects = match last_page {
            Some(page) => go_to(cx, answers, self.resume_page(page)),
            None => Vec::new(),
        };
        // Read the certificate folder whichever page opens, or it would be treated as unset.
        if cx.page != PageId::CERTIFICATES {
            effects.extend(certificates::on_open(cx, answers));
        }
        effects
    }

    /// The page to open if the user left off at `last_page`. No login has been tried yet, so Access
    /// and Clients may have nothing to ask: the wizard starts one page earlier.
    fn resume_page(&self, last_page: PageId) -> PageId {
        match last_page {
            PageId::ACCESS => PageId::NODES,
            // The files may have changed, and so the user has to see them again.
            page if order::may_save(page) && self.uses_node_certificates => PageId::CERTIFICATES,
            page if order::may_save(page) => PageId::ETCD,
            page => page,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ui::screen::{
        Model,
        wizard::{WizardJob, answers::certificates::source},
    };

    #[test]
    fn an_older_draft_keeps_its_version() {
        for (choice, version) in
            [("kubernetes", Some("3.6.17")), ("lab", None), ("3.5.36", Some("3.5.36"))]
        {
            let draft = Draft {
                etcd: [("purpose".to_owned(), choice.to_owned())].into(),
                ..Draft::default()
            };
            let mut restored = Model::default();
            draft.restore(&mut restored.cx, &mut restored.answers);
            let etcd = restored.answers.etcd.etcd().unwrap();
            assert_eq!(etcd.version.map(|version| version.to_string()).as_deref(), version);
        }
    }

    #[test]
    fn a_restored_certificate_folder_is_read_again_and_never_ignored() {
        let mut model = Model::from(Context { page: PageId::ETCD, ..Context::default() });
        model.answers.certificates.restore_folder("~/of-our-ca");
        let draft = Draft::unless_empty(&model, &model.answers).unwrap();
        let mut restored = Model::default();
        let effects = draft.restore(&mut restored.cx, &mut restored.answers);
        assert_eq!(restored.page, PageId::ETCD);
        let folder = "~/of-our-ca";
        let read =
            |e: &Effect| matches!(e, Effect::Job(WizardJob::ReadFolder(w)) if w.folder == folder);
        assert!(effects.iter().any(read));
        assert!(source(&restored.answers).is_err(), "nothing is made while it is being read");
    }
}
