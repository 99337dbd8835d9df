//! What Enter and pasted text do on the certificates page.

use crate::{
    pki::Verdict,
    ui::screen::{
        Context, Destination, Effect, Job,
        answers::{
            certificates::{
                Choice, Focus, clear_folder, focus_order, folder_contents, on_nodes, read, source,
            },
            etcd,
        },
    },
};

/// Takes pasted text as the folder, whatever is selected.
pub(crate) fn paste(cx: &mut Context, text: &str) -> Vec<Effect> {
    let line = text.lines().map(str::trim).find(|line| !line.is_empty()).unwrap_or_default();
    let line: String = line.chars().filter(|c| !c.is_control()).collect();
    cx.answers.certificates.form.set(0, &line);
    read(cx)
}

/// Returns to the certificates on the nodes, unless a folder has taken their place.
pub(super) fn back(cx: &mut Context) -> Vec<Effect> {
    if cx.answers.certificates.on_nodes.has_found_any && folder_contents(cx).is_none() {
        clear_folder(cx);
        return on_nodes::start(cx, None);
    }
    vec![Effect::Open(Destination::Previous)]
}

pub(super) fn enter(cx: &mut Context, focused: Focus) -> Vec<Effect> {
    match focused {
        Focus::Folder => cx.answers.certificates.form.begin(),
        // Only the CA team can fix a failed check, so move the focus to the choice that writes a
        // request for them.
        Focus::Row(_) => {
            let request = Focus::Choice(Choice::Request);
            let item = focus_order(cx).iter().position(|item| *item == request);
            cx.answers.certificates.focus_index = item.unwrap_or_default();
        }
        Focus::Choice(Choice::Request) => return request(cx),
        Focus::Choice(Choice::Reload) => return read(cx),
        Focus::Choice(Choice::OtherFolder) => {
            cx.answers.certificates.focus_index = 0;
            cx.answers.certificates.form.focus = 0;
            cx.answers.certificates.form.begin();
        }
        Focus::Choice(Choice::Generate) => {
            cx.answers.certificates.on_nodes.turn_off();
            clear_folder(cx);
        }
        Focus::Button => match source(cx) {
            Ok(_) => return vec![Effect::Open(Destination::Next)],
            Err(message) => cx.notice = Some(message),
        },
    }
    Vec::new()
}

/// Requests certificates for the members without a valid one. If all have one, requests new ones
/// for all.
fn request(cx: &mut Context) -> Vec<Effect> {
    let columns =
        folder_contents(cx).map(|contents| contents.columns.as_slice()).unwrap_or_default();
    let lacking: Vec<_> = columns.iter().filter(|column| !column.serves()).collect();
    let members: Vec<_> = lacking.iter().map(|column| column.member.clone()).collect();
    let problems = lacking
        .iter()
        .flat_map(|column| &column.rows)
        .filter(|row| row.verdict == Verdict::Wrong)
        .map(|row| row.says.clone())
        .collect();

    match etcd::cluster(cx) {
        Ok(cluster) => {
            let folder = cx.answers.etcd.folder().to_owned();
            vec![Effect::Job(Job::WriteCsrs {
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
