//! Logs the wizard's answers, and puts them back on its pages in a replay.

use strum::VariantArray;

use crate::{
    cluster::url_login::SplitUrl,
    logic::{
        machine_list,
        record::{
            Event,
            wizard::{WizardAnswers, WizardLogin, WizardNode, WizardPage},
        },
    },
    runtime::ssh::connect::{AuthMethod, RootAccess},
    ui::screen::{
        frame::{Context, PageId},
        wizard::{
            Answers,
            answers::{
                draft::Draft,
                etcd::{self, SurveyState},
                nodes::{LoginResult, SavedRow, SshRoute},
            },
        },
    },
};

/// One entry for each page, to begin the log with.
pub fn entries(cx: &Context, answers: &Answers) -> Vec<Event> {
    let nodes = logged_nodes(cx, answers);
    let mut etcd = answers.etcd.to_saved();
    // A draft marks where a mirror's login was, and a replay must not ask for it.
    etcd.source = SplitUrl::new(&etcd.source).public;

    let logged = |page| WizardAnswers { page, nodes: nodes.clone(), etcd: etcd.clone() };
    WizardPage::VARIANTS.iter().map(|page| Event::Wizard(logged(*page))).collect()
}

fn logged_nodes(cx: &Context, answers: &Answers) -> Vec<WizardNode> {
    let members = answers.nodes.members().unwrap_or_default();

    let mut nodes = Vec::new();
    for ((name, address), machine) in members.into_iter().zip(etcd::machines(cx, answers)) {
        let via = answers.nodes.route(address).map_or_default(|route| route.via.clone());
        let login = answers.nodes.logins.get(&address).and_then(logged_login);
        let survey = match machine.survey {
            SurveyState::Done(survey) => Some(*survey),
            SurveyState::Pending | SurveyState::Unknown(_) => None,
        };
        nodes.push(WizardNode { name, address, via, login, survey });
    }
    nodes
}

fn logged_login(login: &LoginResult) -> Option<WizardLogin> {
    let LoginResult::LoggedIn { user, root, took_ms, .. } = login else { return None };
    let uses_sudo = *root != RootAccess::Login;
    Some(WizardLogin { user: user.clone(), uses_sudo, took_ms: *took_ms })
}

/// Opens the wizard's page, if the recording is at one.
pub(crate) fn follow_recording(cx: &mut Context, answers: &mut Answers) {
    let Some(WizardAnswers { page, nodes, etcd }) = cx.run.wizard.clone() else { return };
    let row = |node: &WizardNode| SavedRow {
        entry: machine_list::Entry {
            line: node.address.to_string(),
            ..machine_list::Entry::default()
        },
        found_address: None,
        host_name: Some(node.name.clone()),
    };
    let machines = nodes.iter().map(row).collect();
    Draft { machines, etcd, ..Draft::default() }.fill_in(answers);

    for WizardNode { address, via, login, .. } in nodes {
        answers.nodes.set_route(address, SshRoute { via, ..SshRoute::default() });
        if let Some(login) = login {
            answers.nodes.logins.insert(address, replayed_login(login));
        }
    }

    cx.page = match page {
        WizardPage::Nodes => PageId::NODES,
        WizardPage::Etcd => PageId::ETCD,
    };
}

fn replayed_login(WizardLogin { user, uses_sudo, took_ms }: WizardLogin) -> LoginResult {
    LoginResult::LoggedIn {
        user,
        root: if uses_sudo { RootAccess::Sudo } else { RootAccess::Login },
        took_ms,
        // The log does not have these values, and the replayed pages do not show them.
        auth_method: AuthMethod::NotRequired,
        caller: None,
        facts: None,
    }
}
