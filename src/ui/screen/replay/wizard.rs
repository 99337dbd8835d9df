//! Logs the wizard's answers, and puts them back on its pages in a replay.

use crate::{
    event::RunEvent,
    logic::record::{
        Detail, Entry,
        wizard::{WizardAnswers, WizardLogin, WizardNode, WizardPage},
    },
    runtime::ssh::connect::{AuthMethod, RootAccess},
    ui::screen::{
        Context, PageId,
        answers::{
            draft::Draft,
            etcd::{self, SurveyState},
            nodes::{self, LoginResult, SshRoute},
        },
    },
};

/// One entry for each page, to begin the log with.
pub fn entries(cx: &Context) -> Vec<Entry> {
    let members = nodes::members(&cx.answers.nodes.form).unwrap_or_default();
    let nodes = members.into_iter().zip(etcd::machines(cx)).map(|((name, address), machine)| {
        let login = match cx.answers.nodes.logins.get(&address) {
            Some(LoginResult::LoggedIn { user, root, took_ms, .. }) => {
                let uses_sudo = *root != RootAccess::Login;
                Some(WizardLogin { user: user.clone(), uses_sudo, took_ms: *took_ms })
            }
            _ => None,
        };
        let survey = match machine.survey {
            SurveyState::Done(survey) => Some(*survey),
            SurveyState::Pending | SurveyState::Unknown(_) => None,
        };
        let via =
            cx.answers.nodes.routes.get(&name).map(|route| route.via.clone()).unwrap_or_default();
        WizardNode { name, address, via, login, survey }
    });
    let nodes = nodes.collect::<Vec<_>>();
    let mut etcd = Draft::capture(cx, 0).etcd;
    for answer in etcd.values_mut() {
        // A mirror's URL can have a password.
        if let Some(((scheme, _), (_, host))) =
            answer.split_once("://").zip(answer.rsplit_once('@'))
        {
            *answer = format!("{scheme}://{host}");
        }
    }
    let answers = |page| WizardAnswers { page, nodes: nodes.clone(), etcd: etcd.clone() };
    WizardPage::ALL.map(|page| Entry::new(RunEvent::Unknown, Detail::Wizard(answers(page)))).into()
}

/// Opens the wizard's page, if the recording is at one.
pub(crate) fn follow_recording(cx: &mut Context) {
    let Some(WizardAnswers { page, nodes, etcd }) = cx.run.wizard.clone() else { return };
    let rows = nodes.iter().map(|node| (node.name.to_string(), node.address.to_string())).collect();
    Draft { rows, etcd, ..Draft::default() }.fill_in(cx);
    cx.answers.etcd.form.focus = cx.answers.etcd.form.fields.len();
    for WizardNode { name, address, via, login, .. } in nodes {
        cx.answers.nodes.routes.insert(name, SshRoute { via, ..SshRoute::default() });
        let login = login.map(|WizardLogin { user, uses_sudo, took_ms }| LoginResult::LoggedIn {
            user,
            root: if uses_sudo { RootAccess::Sudo } else { RootAccess::Login },
            took_ms,
            // The log does not have these values, and the replayed pages do not show them.
            auth_method: AuthMethod::NotRequired,
            caller: None,
            facts: None,
        });
        cx.answers.nodes.logins.extend(login.map(|login| (address, login)));
    }
    cx.page = match page {
        WizardPage::Nodes => PageId::Nodes,
        WizardPage::Etcd => PageId::Etcd,
    };
}
