//! What Enter and pasted text do on the certificates page.

use super::origins;
use crate::{
    pki::Verdict,
    runtime::fetch::offer::Offer,
    ui::screen::{
        frame::{Context, Destination},
        kit::Field,
        wizard::{
            Answers, Effect, WizardJob,
            answers::{
                certificates::{self, Folder, Origin, View, folder_contents, here, on_nodes},
                etcd,
            },
        },
    },
};

/// Takes typed or pasted text as the folder, whatever is selected.
pub(super) fn take_as_folder(cx: &Context, answers: &mut Answers, text: &str) -> Vec<Effect> {
    let Some(line) = text.lines().map(str::trim).find(|line| !line.is_empty()) else {
        return Vec::new();
    };
    answers.certificates.restore_folder(&line.replace(char::is_control, ""));
    certificates::read(cx, answers)
}

/// Goes back by one view. The folder's text stays.
pub(super) fn back(cx: &mut Context, answers: &mut Answers) -> Vec<Effect> {
    let state = &mut answers.certificates;
    state.on_nodes.continues_if_empty = false;
    match state.view {
        View::Found if state.on_nodes.named.is_some() => choose(cx, answers, Origin::Files),
        View::Folder => {
            state.folder = Folder::Unset;
            state.view = state.first_view();
            state.on_nodes.turn_off();
            certificates::on_open(cx, answers)
        }
        View::Found if state.here.has_verdict() => {
            state.view = View::Here;
            Vec::new()
        }
        View::Origins | View::Found | View::Here => vec![Effect::Open(Destination::Previous)],
    }
}

pub(super) fn choose(cx: &mut Context, answers: &mut Answers, origin: Origin) -> Vec<Effect> {
    let state = &mut answers.certificates;
    // An early Enter must not create another CA for machines that have one.
    if state.view == View::Origins
        && state.origin.is_none()
        && origin == Origin::NewCa
        && state.is_searching()
    {
        state.on_nodes.continues_if_empty = true;
        return Vec::new();
    }

    state.origin = Some(origin);
    state.folder = Folder::Unset;
    state.on_nodes.is_accepted = false;
    match origin {
        Origin::NewCa => return vec![Effect::Open(Destination::Next)],
        Origin::Nodes => state.view = View::Found,
        Origin::Here => state.view = View::Here,
        Origin::Files | Origin::CompanyCa => {
            state.view = View::Folder;
            // Enter keeps an earlier folder, and typing replaces it.
            state.folder_field = Field::suggested(state.folder_field.text()).path();
            state.on_nodes.turn_off();
        }
    }
    if origin == Origin::CompanyCa { request(cx, answers) } else { Vec::new() }
}

/// Handles the first button.
pub(super) fn proceed(cx: &mut Context, answers: &mut Answers) -> Vec<Effect> {
    let state = &mut answers.certificates;
    match state.view {
        View::Origins => choose(cx, answers, origins::selected(&answers.certificates)),
        View::Folder => use_folder(cx, answers),
        View::Here if state.here.is_faulty() => here::repeat(cx, answers),
        View::Here => here::accept(answers),
        View::Found if state.on_nodes.is_searching() => Vec::new(),
        View::Found if state.on_nodes.offer().is_some_and(Offer::is_usable) => {
            state.origin = Some(Origin::Nodes);
            state.on_nodes.is_accepted = true;
            vec![Effect::Open(Destination::Next)]
        }
        View::Found => {
            let named = state.on_nodes.named.clone();
            on_nodes::start(cx, answers, named)
        }
    }
}

fn use_folder(cx: &mut Context, answers: &mut Answers) -> Vec<Effect> {
    let state = &mut answers.certificates;
    match &state.folder {
        Folder::Unset => {
            state.folder_field.error =
                Some("Name the folder with the files from your CA.".to_owned());
        }
        Folder::Reading(_) => {}
        Folder::Failed(_, error) => state.folder_field.error = Some(error.to_string()),
        Folder::Read(..) => match certificates::source(answers) {
            Ok(_) => return vec![Effect::Open(Destination::Next)],
            Err(message) => cx.notice = Some(message),
        },
    }
    Vec::new()
}

/// Requests certificates for the members without a valid one. If all have one, requests new ones
/// for all.
pub(super) fn request(cx: &mut Context, answers: &Answers) -> Vec<Effect> {
    let columns = folder_contents(answers).map_or_default(|contents| contents.columns.as_slice());
    let lacking: Vec<_> = columns.iter().filter(|column| !column.serves()).collect();
    let members: Vec<_> = lacking.iter().map(|column| column.member.clone()).collect();
    let problems = lacking
        .iter()
        .flat_map(|column| &column.rows)
        .filter(|row| row.verdict == Verdict::Wrong)
        .map(|row| row.message.clone())
        .collect();

    match etcd::cluster(answers) {
        Ok(cluster) => {
            let folder = answers.etcd.folder().to_owned();
            vec![Effect::Job(WizardJob::WriteCsrs {
                cluster: Box::new(cluster),
                folder,
                members,
                problems,
            })]
        }
        Err(message) => {
            cx.notice = Some(message);
            Vec::new()
        }
    }
}
