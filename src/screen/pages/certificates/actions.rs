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

pub(super) fn enter(cx: &mut Context, here: At) -> Vec<Effect> {
    match here {
        At::Folder => cx.certificates.form.begin(),
        // Only the CA team can fix a failed check, so select the request.
        At::Row(_) => {
            let request = At::Choice(Choice::Request);
            let place = places(cx).iter().position(|place| *place == request);
            cx.certificates.place = place.unwrap_or_default();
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
            Err(says) => cx.said = Some(says),
        },
    }
    Vec::new()
}

/// Requests certificates for the members without a valid one. If all have one, requests new ones
/// for all.
fn request(cx: &mut Context) -> Vec<Effect> {
    let columns = looked(cx).map(|looked| looked.columns.as_slice()).unwrap_or_default();
    let lacking: Vec<_> = columns.iter().filter(|column| !column.serves()).collect();
    let members: Vec<_> = lacking.iter().map(|column| column.member.clone()).collect();
    let troubles = lacking.iter().flat_map(|column| {
        let wrong = column.rows.iter().filter(|row| row.verdict == Verdict::Wrong);
        wrong.map(|row| told(column, row))
    });
    let troubles = troubles.collect();
    match etcd::cluster(cx) {
        Ok(cluster) => {
            let folder = cx.etcd.folder().to_owned();
            vec![Effect::Request { cluster: Box::new(cluster), folder, members, troubles }]
        }
        Err(says) => {
            cx.said = Some(says);
            Vec::new()
        }
    }
}
