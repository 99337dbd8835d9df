//! The Certificates page: a folder's contents and their problems.

use crossterm::event::KeyCode;
use quorate::{
    app::{
        certificates::sorting::{FolderContents, FolderRequest},
        new_cluster::Source,
        user_files::completion::Completion,
    },
    cluster::{Cluster, Secret},
    pki::{
        Authority, Need, Pair, Subject,
        sort::{File, Sorted},
    },
    ui::screen::{
        Effect, Job, JobError, JobResult, Model, Msg, PageId, update,
        wizard::{
            WizardJob, WizardResult,
            answers::certificates::{Folder, source},
        },
    },
};

use super::navigation::etcd;
use crate::{cluster::edits::type_text, key, snapshot, ui_text, words};

/// A Unix time at which the certificates are valid.
pub(super) const NOW: i64 = 1_795_000_000;

/// The page, with five members that have addresses.
pub(crate) fn page() -> Model {
    let mut model = etcd();
    key(&mut model, KeyCode::Esc);
    assert_eq!(model.page, PageId::CERTIFICATES);
    model
}

/// Types a folder's name, and returns the resulting request to read it.
fn name(model: &mut Model, folder: &str) -> FolderRequest {
    type_text(model, folder);
    let effects = update(model, Msg::Key(KeyCode::Enter.into()));
    effects
        .into_iter()
        .find_map(|effect| match effect {
            Effect::Job(Job::Wizard(WizardJob::ReadFolder(wanted))) => Some(*wanted),
            _ => None,
        })
        .expect("the folder is read")
}

/// Five certificates with keys. The fourth has only fully qualified names.
fn company(wanted: &FolderRequest) -> Vec<File> {
    let root = Authority::new("ICC root", NOW, 3650).expect("a CA");
    let mut files = vec![file("root.crt", root.cert_pem().expect("its certificate"))];
    for (need, _) in &wanted.needs {
        let n = need.name.as_str();
        let odd = n == "icc-etcd-4";
        let (dns, ips) = if odd {
            (vec![format!("{n}.icc.example")], Vec::new())
        } else {
            let loopback = "127.0.0.1".parse().expect("an address");
            (vec![n.to_owned(), "localhost".to_owned()], vec![need.address, loopback])
        };
        let subject = Subject { common_name: n.to_owned(), dns, ips };
        let Pair { cert_pem, key_pem } = root.issue(&subject, NOW, 365).expect("a pair");
        files.push(file(&format!("{n}.crt"), cert_pem));
        files.push(file(&format!("{n}.key"), key_pem.reveal().to_vec()));
    }
    files
}

pub(super) fn file(name: &str, bytes: Vec<u8>) -> File {
    File { name: name.to_owned(), bytes: Secret::new(bytes), open_to_others: false }
}

/// Stands in for the thread that reads the folder.
pub(super) fn read(wanted: &FolderRequest, files: &[File]) -> FolderContents {
    let sorted = Sorted::of(files, &[]);
    let needs: Vec<Need> = wanted.needs.iter().map(|(need, _)| need.clone()).collect();
    let serves = sorted.serve(&needs);
    // The certificates are valid for exactly 365 days, so a clock that is ahead would show 364.
    let needs = needs.into_iter().map(|need| (need, 0)).collect();
    let wanted = FolderRequest { needs, ..wanted.clone() };
    FolderContents::new(&wanted, &sorted, &serves, "/certs".as_ref(), NOW)
}

fn deliver_result(model: &mut Model, wanted: FolderRequest, how: Result<FolderContents, &str>) {
    let how = how.map(Box::new).map_err(JobError::new);
    update(
        model,
        Msg::Done(WizardResult::FolderRead { request: Box::new(wanted), result: how }.into()),
    );
}

/// The page with the company's folder read.
pub(crate) fn page_with_problems() -> Model {
    let mut model = page();
    let wanted = name(&mut model, "~/icc-certs");
    let looked = read(&wanted, &company(&wanted));
    deliver_result(&mut model, wanted, Ok(looked));
    model
}

/// The page after the CA's reply, with keys found next to the CSRs, and unrelated files.
pub(crate) fn page_after_signing() -> Model {
    let mut model = page();
    let wanted = name(&mut model, "~/from-the-ca-team/2026-11/icc-etcd");
    let mut files = company(&wanted);
    files.retain(|file| !file.name.contains("icc-etcd-4"));
    let need = wanted.needs.iter().map(|(need, _)| need).find(|n| n.name.as_str() == "icc-etcd-4");
    let need = need.expect("the fourth");
    let root = Authority::new("ICC other root", NOW, 3650).expect("a CA");
    let subject = Subject {
        common_name: need.name.to_string(),
        dns: vec![need.name.to_string(), "localhost".to_owned()],
        ips: vec![need.address, "127.0.0.1".parse().expect("an address")],
    };
    let pair = root.issue(&subject, NOW, 365).expect("a pair");
    let bundle = [pair.cert_pem, root.cert_pem().expect("its certificate")].concat();
    files.push(file("answer.pem", bundle));
    files.push(file("its.key", pair.key_pem.reveal().to_vec()));
    let mut looked = read(&wanted, &files);
    looked.csr_keys = vec!["./icc-etcd/requests/icc-etcd-4-key.pem".into()];
    let odd = |file: &str, says: &str| (file.to_owned(), says.to_owned());
    looked.problems = vec![
        odd("old.key", "cannot be read: permission denied"),
        odd("gone.crt", "is a broken link"),
    ];
    deliver_result(&mut model, wanted, Ok(looked));
    model
}

/// The page after *Ask my company's CA*.
pub(crate) fn requested() -> Model {
    let mut model = page();
    key(&mut model, KeyCode::End);
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    assert!(matches!(effects[..], [Effect::Job(Job::Wizard(WizardJob::WriteCsrs { .. }))]));
    update(
        &mut model,
        Msg::Done(WizardResult::CsrsWritten(Ok("./icc-etcd/requests".into())).into()),
    );
    model
}

#[test]
fn certificates() {
    snapshot("certificates", page_with_problems());
    snapshot("certificates-request", requested());
    let mut model = page();
    name(&mut model, "/nowhere");
    snapshot("certificates-reading", model);
    snapshot("certificates-answered", page_after_signing());
}

#[test]
fn text_on_the_list_is_the_folder() {
    for folder in ["~/certs", "qa/certs", "web-certs", "keys", "2026/tls", "./my certs"] {
        assert_eq!(name(&mut page(), folder).folder, folder);
        let pasted = update(&mut page(), Msg::Paste(format!("{folder}\n")));
        assert!(
            matches!(&pasted[..], [Effect::Job(Job::Wizard(WizardJob::ReadFolder(read)))] if read.folder == folder)
        );
    }
    assert!(update(&mut page(), Msg::Paste("a/".repeat(30_000))).is_empty());
}

#[test]
fn own_files_never_turn_into_a_new_ca_by_enter_alone() {
    let mut model = requested();
    type_text(&mut model, "\n\n\n");
    assert!(ui_text(&model).contains("✗ Name the folder"), "{}", ui_text(&model));
}

#[test]
fn the_details_have_every_problem_and_every_certificate() {
    let mut model = page_with_problems();
    type_text(&mut model, "\t\t\n");
    let screen = words(&crate::draw(&model, 80, 120).backend().to_string());
    for text in ["not for 198.18.30.35", "icc-etcd-4.icc.example", "The certificate of icc-etcd-5"]
    {
        assert!(screen.contains(text), "{text}\n{screen}");
    }
}

/// Tab requests completions. They are ignored if the path has changed in the meantime.
#[test]
fn a_path_is_completed_while_it_is_typed() {
    let mut model = page();
    key(&mut model, KeyCode::Down);
    type_text(&mut model, "\n~/icc-certs");
    let tab = |model: &mut Model| match update(model, Msg::Key(KeyCode::Tab.into())).as_slice() {
        [Effect::Job(Job::CompletePath { prefix: so_far })] => so_far.clone(),
        _ => panic!("it is looked up"),
    };
    let so_far = tab(&mut model);
    assert_eq!(so_far, "~/icc-certs");
    let how = Completion { suffix: "-".to_owned(), message: Some("2025, 2026.".to_owned()) };
    key(&mut model, KeyCode::Char('x'));
    update(
        &mut model,
        Msg::Done(JobResult::PathCompleted { prefix: so_far.clone(), completion: how.clone() }),
    );
    assert_eq!(
        model.answers.certificates.folder_field.text(),
        "~/icc-certsx",
        "typed on meanwhile"
    );
    key(&mut model, KeyCode::Backspace);
    let so_far = tab(&mut model);
    update(&mut model, Msg::Done(JobResult::PathCompleted { prefix: so_far, completion: how }));
    assert_eq!(model.answers.certificates.folder_field.text(), "~/icc-certs-");
    assert!(ui_text(&model).contains("2025, 2026."), "{}", ui_text(&model));
    assert!(ui_text(&model).contains("▸ Folder"), "Tab does not leave it");

    key(&mut model, KeyCode::Esc);
    key(&mut model, KeyCode::Enter);
    assert!(ui_text(&model).contains("~/icc-certs-"), "Back loses nothing");
}

/// The failed check is explained. Continue is disabled until all checks pass.
#[test]
fn what_is_wrong_keeps_one_here() {
    let mut model = page_with_problems();
    let shown = ui_text(&model);
    assert!(shown.contains("icc-etcd-4"), "{shown}");
    assert!(shown.contains("1 of 40 checks failed"), "{shown}");
    key(&mut model, KeyCode::Enter);
    assert_eq!(model.page, PageId::CERTIFICATES);
    assert!(
        model.notice.as_deref().is_some_and(|output| output.contains("✗ to fix")),
        "{:?}",
        model.notice
    );

    // The files were replaced.
    type_text(&mut model, "\t\t\t");
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    let [Effect::Job(Job::Wizard(WizardJob::ReadFolder(wanted)))] = effects.as_slice() else {
        panic!("it is read again")
    };
    let wanted = (**wanted).clone();
    let root = Authority::new("ICC root", NOW, 3650).expect("a CA");
    let names = |need: &Need| need.name.to_string();
    let subject = Subject {
        common_name: "etcd".to_owned(),
        dns: wanted.needs.iter().map(|(n, _)| names(n)).chain(["localhost".to_owned()]).collect(),
        ips: wanted
            .needs
            .iter()
            .map(|(need, _)| need.address)
            .chain(["127.0.0.1".parse().expect("an address")])
            .collect(),
    };
    let pair = root.issue(&subject, NOW, 365).expect("a pair");
    let files = [
        file("root.pem", root.cert_pem().expect("its certificate")),
        file("etcd.pem", pair.cert_pem),
        file("etcd-key.pem", pair.key_pem.reveal().to_vec()),
    ];
    let looked = read(&wanted, &files);
    deliver_result(&mut model, wanted, Ok(looked));
    assert!(
        matches!(source(&model.answers), Ok(Source::InPlace(_))),
        "{:?}",
        source(&model.answers)
    );
    assert!(!ui_text(&model).contains("✗"), "{}", ui_text(&model));
    key(&mut model, KeyCode::Enter);
    assert_eq!(model.page, PageId::ETCD);
    key(&mut model, KeyCode::Esc);
    assert!(matches!(model.answers.certificates.folder, Folder::Read(..)), "Back loses nothing");
}

/// CSRs are written only for members without a usable certificate, and give the reason.
#[test]
fn a_request_asks_for_what_lacks() {
    let mut model = page_with_problems();
    type_text(&mut model, "\t\t\t\t");
    let effects = update(&mut model, Msg::Key(KeyCode::Enter.into()));
    let asked: Vec<(&Cluster, _, _)> = effects
        .iter()
        .filter_map(|effect| match effect {
            Effect::Job(Job::Wizard(WizardJob::WriteCsrs {
                cluster,
                members,
                problems: troubles,
                ..
            })) => Some((&**cluster, members.clone(), troubles.clone())),
            _ => None,
        })
        .collect();
    let [(cluster, members, troubles)] = asked.as_slice() else { panic!("requests are written") };
    assert_eq!(cluster.members.len(), 5);
    assert_eq!(members.iter().map(ToString::to_string).collect::<Vec<_>>(), ["icc-etcd-4"]);
    assert!(troubles.iter().any(|says| says.contains("not for 198.18.30.35")), "{troubles:?}");
    update(
        &mut model,
        Msg::Done(WizardResult::CsrsWritten(Ok("./icc-etcd/requests".into())).into()),
    );
    assert!(ui_text(&model).contains("./icc-etcd/requests"), "{}", ui_text(&model));
}

/// An unreadable folder is reported, and the result of an outdated request is ignored.
#[test]
fn what_cannot_be_read_is_told() {
    let mut model = page();
    let old = name(&mut model, "/old");
    let new = name(&mut model, "/new");
    deliver_result(&mut model, old, Err("The folder /old cannot be read: gone."));
    assert!(matches!(model.answers.certificates.folder, Folder::Reading(_)));
    deliver_result(&mut model, new, Err("The folder /new cannot be read: permission denied."));
    assert!(ui_text(&model).contains("/new cannot be read"), "{}", ui_text(&model));
    assert!(source(&model.answers).is_err());
    for code in [KeyCode::Esc, KeyCode::Up, KeyCode::Enter] {
        key(&mut model, code);
    }
    assert_eq!((model.page, source(&model.answers)), (PageId::ETCD, Ok(Source::Generated)));
}
