//! What Enter and pasted text do on the certificates page.

use crate::{
    pki::Verdict,
    screen::{
        Context, Effect, Open,
        answers::{
            certificates::{At, Choice, looked, places, read, source, told},
            etcd,
        },
    },
};

/// Takes pasted text as the folder, whatever is selected.
pub(crate) fn paste(cx: &mut Context, text: &str) -> Vec<Effect> {
    let line = text.lines().map(str::trim).find(|line| !line.is_empty()).unwrap_or_default();
    let line: String = line.chars().filter(|c| !c.is_control()).collect();
    cx.certificates.form.set(0, &line);
    read(cx)
}

pub(super) fn enter(cx: &mut Context, focused: At) -> Vec<Effect> {
    match focused {
        At::Folder => cx.certificates.form.begin(),
        // Only the CA team can fix a failed check, so select the request.
        At::Row(_) => {
            let request = At::Choice(Choice::Request);
            let item = places(cx).iter().position(|item| *item == request);
            cx.certificates.place = item.unwrap_or_default();
        }
        At::Choice(Choice::Request) => return request(cx),
        At::Choice(Choice::Again) => return read(cx),
        At::Choice(Choice::Other) => {
            (cx.certificates.place, cx.certificates.form.at) = (0, 0);
            cx.certificates.form.begin();
        }
        At::Choice(Choice::Make) => {
            cx.certificates.form.set(0, "");
            let effects = read(cx);
            (cx.certificates.place, cx.certificates.form.at) = (places(cx).len() - 1, 1);
            return effects;
        }
        At::Button => match source(cx) {
            Ok(_) => return vec![Effect::Open(Open::Next)],
            Err(message) => cx.said = Some(message),
        },
    }
    Vec::new()
}

/// Requests certificates for the members without a valid one. If all have one, requests new ones
/// for all.
fn request(cx: &mut Context) -> Vec<Effect> {
    let columns = looked(cx).map(|contents| contents.columns.as_slice()).unwrap_or_default();
    let lacking: Vec<_> = columns.iter().filter(|column| !column.serves()).collect();
    let members: Vec<_> = lacking.iter().map(|column| column.member.clone()).collect();
    let problems = lacking.iter().flat_map(|column| {
        let failures = column.rows.iter().filter(|row| row.verdict == Verdict::Wrong);
        failures.map(|row| told(column, row))
    });
    let problems = problems.collect();
    match etcd::cluster(cx) {
        Ok(cluster) => {
            let folder = cx.etcd.folder().to_owned();
            vec![Effect::Request {
                cluster: Box::new(cluster),
                folder,
                members,
                troubles: problems,
            }]
        }
        Err(message) => {
            cx.said = Some(message);
            Vec::new()
        }
    }
}
