//! The wizard's answers, saved if the user quits early.

use serde::{Deserialize, Serialize};

use super::{
    certificates,
    nodes::{self, Row, SavedRow},
};
use crate::{
    logic::record::wizard::EtcdAnswers,
    runtime::history::draft::VERSION,
    ui::screen::{
        frame::{Context, PageId},
        wizard::{
            Answers, Effect,
            order::{self, PAGES, go_to},
        },
    },
};

/// A stored format, which holds no secrets. A new field gets its default in older drafts; any other
/// change needs a new [`VERSION`], and a conversion in `history::migrate::draft`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Draft {
    pub version: u32,
    /// The name of the page where the user left off.
    pub page: String,
    pub machines: Vec<SavedRow>,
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
    pub etcd: EtcdAnswers,
    /// The addresses that the firewalls admit, as typed.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub clients: String,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub admits_this_computer: bool,
}

impl Default for Draft {
    fn default() -> Self {
        Self::capture(&Answers::default(), PageId::NODES)
    }
}

impl Draft {
    /// The current answers; `None` if they are all still the defaults.
    pub fn unless_empty(cx: &Context, answers: &Answers) -> Option<Self> {
        let page = order::step_of(cx.page).unwrap_or(PageId::NODES);
        let initial = Answers { etcd: answers.etcd.defaults(), ..Answers::default() };
        let draft = Self::capture(answers, page);
        let empty = Self::capture(&initial, page);
        (draft != empty).then_some(draft)
    }

    fn capture(answers: &Answers, page: PageId) -> Self {
        let mut etcd = answers.etcd.to_saved();
        // Once the user has seen the purpose, the wizard must not propose another one.
        if order::may_save(page) {
            etcd.purpose = Some(answers.etcd.purpose().id().to_owned());
        }
        Self {
            version: VERSION,
            page: page_name(page),
            machines: answers.nodes.rows().iter().filter_map(Row::to_saved).collect(),
            user: answers.access.user().to_owned(),
            key_file: answers.access.key_file().to_owned(),
            certificates: answers.certificates.chosen_folder().to_owned(),
            uses_node_certificates: answers.certificates.on_nodes.is_accepted,
            clients: answers.clients.addresses.text().to_owned(),
            admits_this_computer: answers.clients.admits_this_computer,
            etcd,
        }
    }

    /// The cluster's name, or "a cluster" if it has none yet.
    pub fn name(&self) -> &str {
        if self.etcd.name.is_empty() { "a cluster" } else { &self.etcd.name }
    }

    /// The page where the user left off, or the first one if this wizard has no such page.
    pub(crate) fn last_page(&self) -> PageId {
        let mut pages = PAGES.iter().map(|(page, _)| *page);
        pages.find(|page| page_name(*page) == self.page).unwrap_or(PageId::NODES)
    }

    /// Puts the answers into the pages' forms.
    pub(crate) fn fill_in(&self, answers: &mut Answers) {
        answers.nodes = nodes::State::restore(self.machines.iter().cloned());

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

        let mut effects = go_to(cx, answers, self.resume_page());
        // Read the certificate folder whichever page opens, or it would be treated as unset.
        if cx.page != PageId::CERTIFICATES {
            effects.extend(certificates::on_open(cx, answers));
        }
        effects
    }

    /// The page to open. No login has been tried yet, so Access and Clients may have nothing to ask:
    /// the wizard starts one page earlier.
    fn resume_page(&self) -> PageId {
        match self.last_page() {
            PageId::ACCESS => PageId::NODES,
            // The files may have changed, and so the user has to see them again.
            page if order::may_save(page) && self.uses_node_certificates => PageId::CERTIFICATES,
            page if order::may_save(page) => PageId::ETCD,
            page => page,
        }
    }
}

fn page_name(page: PageId) -> String {
    page.to_string().to_lowercase()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::{
        cluster::releases,
        runtime::history::migrate::draft::upgrade,
        ui::screen::{
            Model,
            wizard::{
                WizardJob,
                answers::{
                    certificates::source,
                    etcd::{self, Purpose, Setting, version},
                },
            },
        },
    };

    #[test]
    fn every_page_keeps_its_stored_name() {
        let names = ["nodes", "access", "certificates", "etcd", "clients"];
        let pages =
            names.map(|name| Draft { page: name.to_owned(), ..Draft::default() }.last_page());
        assert_eq!(
            pages,
            [PageId::NODES, PageId::ACCESS, PageId::CERTIFICATES, PageId::ETCD, PageId::CLIENTS]
        );
    }

    #[test]
    fn a_later_releases_draft_opens_on_the_first_page_if_its_own_is_unknown() {
        let later = json!({"version": 2, "page": "monitoring", "user": "jo", "alerts": true});
        let draft: Draft = serde_json::from_value(upgrade(later)).unwrap();
        assert_eq!((draft.last_page(), draft.user.as_str()), (PageId::NODES, "jo"));
    }

    #[test]
    fn an_older_draft_opens_with_its_version_and_its_mirrors_login() {
        let url = "https://jo:secret@m.example";
        let older = json!({"etcd": {"source": url}});
        let mut answers = Answers::default();
        serde_json::from_value::<Draft>(upgrade(older)).unwrap().fill_in(&mut answers);
        assert_eq!(version::source(&answers.etcd), Ok(url.parse().unwrap()));
        assert_eq!(version::release(&answers.etcd), Ok("3.6.17".parse().ok()));
    }

    #[test]
    fn every_purpose_is_restored_with_every_version_and_schedule() {
        let versions = [&releases::RECOMMENDED.to_string(), version::PACKAGE, "3.5.36"];
        for (purpose, version, schedule) in
            itertools::iproduct!(Purpose::all(), versions, ["", "daily"])
        {
            let mut state = etcd::State::default();
            state.set_purpose(purpose);
            state.field_mut(Setting::Version).set(version);
            state.field_mut(Setting::Backups).set(schedule);

            let mut restored = etcd::State::default();
            restored.restore(&state.to_saved());
            assert_eq!(restored.purpose(), purpose);
            for setting in Setting::ALL {
                assert_eq!(restored.text(setting), state.text(setting));
            }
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
