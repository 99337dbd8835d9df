//! The Certificates page with files in the folder in which quorate was started.

use std::sync::Arc;

use crossterm::event::KeyCode;
use quorate::{
    app::{certificates::sorting::FolderRequest, new_cluster::Source},
    pki::{Authority, Subject, sort::File},
    ui::screen::{
        Effect, Job, Model, Msg, PageId, update,
        wizard::{
            WizardJob, WizardResult,
            answers::{certificates::source, etcd::purpose},
        },
    },
};

use super::{
    certificates::{NOW, file, read},
    nodes::{log_in, press, typed},
};
use crate::{assert_shows, draw, key, snapshot};

/// The page has just opened, and has asked for the folder.
fn looking() -> (Model, FolderRequest) {
    let mut model = typed("192.0.2.1\n192.0.2.2\n192.0.2.3\n");
    Arc::make_mut(&mut model.computer).current_dir = Some("/certs".into());
    for n in 1..=3 {
        log_in(&mut model, &format!("192.0.2.{n}"), &format!("icc-etcd-{n}"));
    }
    let request = press(&mut model, "\n").into_iter().find_map(|effect| match effect {
        Effect::Job(Job::Wizard(WizardJob::ReadCurrentFolder(request))) => Some(*request),
        _ => None,
    });
    (model, request.expect("a look at the folder"))
}

/// The lab's three files, for the first `addresses`, and then the CA's key.
fn files(request: &FolderRequest, addresses: usize) -> [File; 4] {
    files_with_names(request, addresses, "Kubernetes", Vec::new())
}

fn files_with_names(
    request: &FolderRequest,
    addresses: usize,
    ca: &str,
    dns: Vec<String>,
) -> [File; 4] {
    let ca = Authority::new(ca, NOW, 1825).expect("a CA");
    let ips = request.needs.iter().take(addresses).map(|(need, _)| need.address).collect();
    let subject = Subject { common_name: "kubernetes".to_owned(), dns, ips };
    let pair = ca.issue(&subject, NOW, 365).expect("a pair");
    [
        file("ca.pem", ca.cert_pem().expect("PEM")),
        file("kubernetes.pem", pair.cert_pem),
        file("kubernetes-key.pem", pair.key_pem.reveal().to_vec()),
        file("ca-key.pem", ca.key_pem().expect("PEM").reveal().to_vec()),
    ]
}

/// Delivers the lab's three files, for the first `addresses`. Zero stands for an empty folder.
fn deliver(model: &mut Model, request: FolderRequest, addresses: usize) {
    let files = files(&request, addresses.max(1));
    deliver_files(model, request, if addresses > 0 { &files[..3] } else { &[] });
}

fn deliver_files(model: &mut Model, request: FolderRequest, files: &[File]) {
    let contents = (!files.is_empty()).then(|| Box::new(read(&request, files)));
    let result = WizardResult::CurrentFolderRead { request: Box::new(request), contents };
    update(model, Msg::Done(result.into()));
}

fn offering() -> Model {
    let (mut model, request) = looking();
    deliver(&mut model, request, 3);
    model
}

#[test]
fn files_that_fit_are_selected_and_stay_where_they_are() {
    snapshot("certificates-here", offering());

    let mut model = offering();
    assert_shows(&model, "▸ Use them");
    press(&mut model, "\n");
    assert_eq!(model.page, PageId::ETCD);
    assert!(purpose::is_lab(&model.answers.etcd));
    let Ok(Source::InPlace(paths)) = source(&model.answers) else { panic!("not in place") };
    assert!(paths.key.starts_with("/certs"));
}

#[test]
fn an_early_enter_creates_a_ca_only_if_the_folder_has_none() {
    for (addresses, page) in [(3, PageId::CERTIFICATES), (0, PageId::ETCD)] {
        let (mut model, request) = looking();
        press(&mut model, "\n");
        deliver(&mut model, request, addresses);
        assert_eq!(model.page, page);
    }
}

#[test]
fn an_address_that_the_files_leave_out_is_one_choice_away() {
    let (mut model, request) = looking();
    deliver(&mut model, request, 2);
    assert_shows(&model, "Fix address");
    press(&mut model, "\t\t\t\n");
    assert_eq!(model.page, PageId::NODES);
    assert_shows(&model, "▸ 192.0.2.3");
}

fn faulty() -> Model {
    let (mut model, request) = looking();
    deliver(&mut model, request, 2);
    model
}

#[test]
fn a_faulty_certificate_shows_its_cause_at_once_and_its_replacement_selects_the_lab() {
    snapshot("certificates-here-faulty", faulty());

    let mut model = faulty();
    assert_shows(&model, "No certificate in this folder is for icc-etcd-3");
    let request = match press(&mut model, "\n").pop() {
        Some(Effect::Job(Job::Wizard(WizardJob::ReadCurrentFolder(request)))) => Some(*request),
        _ => None,
    };
    deliver(&mut model, request.expect("another look"), 3);
    assert_shows(&model, "▸ Use them");
    press(&mut model, "\n");
    assert_shows(&model, "▸ The lab");
}

#[test]
fn a_certificate_with_a_members_name_but_not_its_address_names_the_address() {
    let (mut model, request) = looking();
    let files = files_with_names(&request, 2, "Kubernetes", vec!["icc-etcd-3".to_owned()]);
    deliver_files(&mut model, request, &files[..3]);
    assert_shows(&model, "IP:192.0.2.3");
}

#[test]
fn a_certificate_whose_key_may_be_elsewhere_is_not_called_faulty() {
    let (mut model, request) = looking();
    let files = files(&request, 3);
    deliver_files(&mut model, request, &files[..2]);
    assert_shows(&model, "▸ Use my files");
}

/// Names a folder, which has the files that `edit` leaves, and continues to the etcd page.
fn use_folder(model: &mut Model, path: &str, edit: Edit) {
    let request = match update(model, Msg::Paste(path.to_owned())).pop() {
        Some(Effect::Job(Job::Wizard(WizardJob::ReadFolder(request)))) => Some(request),
        _ => None,
    };
    let request = request.expect("the folder is read");
    let mut files = Vec::from(files(&request, 3));
    edit(&request, &mut files);
    let result = Ok(Box::new(read(&request, &files)));
    update(model, Msg::Done(WizardResult::FolderRead { request, result }.into()));
    press(model, "\n");
    assert_eq!(model.page, PageId::ETCD);
}

type Edit = fn(&FolderRequest, &mut Vec<File>);

const LAB: Edit = |_, files| files.truncate(3);
/// A student who has made the files in the previous lab has the CA's key too.
const WITH_CA_KEY: Edit = |_, _| ();
const FROM_QUORATE: Edit =
    |request, files| *files = files_with_names(request, 3, "prod CA", Vec::new()).into();
const OTHER_NAMES: Edit = |_, files| {
    files.truncate(3);
    "etcd.crt".clone_into(&mut files[1].name);
};

#[test]
fn only_the_labs_three_files_select_the_lab_from_any_folder() {
    for addresses in [0, 2, 3] {
        for (edit, is_lab) in
            [(LAB, true), (WITH_CA_KEY, true), (FROM_QUORATE, false), (OTHER_NAMES, false)]
        {
            let (mut model, request) = looking();
            deliver(&mut model, request, addresses);
            use_folder(&mut model, "~/Downloads", edit);
            assert_shows(&model, if is_lab { "▸ The lab" } else { "▸ Kubernetes" });
        }
    }
}

#[test]
fn the_proposed_purpose_follows_the_files_and_a_chosen_one_stays() {
    for (first, keys, second, selected) in [
        (LAB, "", OTHER_NAMES, "▸ Kubernetes"),
        (OTHER_NAMES, "", LAB, "▸ The lab"),
        (OTHER_NAMES, "jj", LAB, "▸ Patroni"),
    ] {
        let mut model = offering();
        use_folder(&mut model, "~/first", first);
        press(&mut model, keys);
        key(&mut model, KeyCode::Esc);
        key(&mut model, KeyCode::Esc);
        use_folder(&mut model, "~/second", second);
        assert_shows(&model, selected);
    }
}

#[test]
fn a_question_ends_at_row_24_in_a_tall_window_unless_it_needs_more() {
    let last_row = |model: &Model| {
        let screen = draw(model, 120, 50).backend().to_string();
        screen.lines().position(|row| row.contains("Esc back")).expect("the keys") + 1
    };
    assert_eq!(last_row(&typed("192.0.2.1\n")), 24);

    let model = typed("192.0.2.[1-15]\n");
    assert!((25..30).contains(&last_row(&model)), "{}", last_row(&model));
}
