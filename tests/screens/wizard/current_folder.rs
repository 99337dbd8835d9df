//! The Certificates page with files in the folder in which quorate was started.

use std::sync::Arc;

use quorate::{
    app::{certificates::sorting::FolderRequest, new_cluster::Source},
    pki::{Authority, Subject},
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
use crate::{assert_shows, draw, snapshot};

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

/// Delivers the lab's three files, for the first `addresses`. Zero stands for an empty folder.
fn deliver(model: &mut Model, request: FolderRequest, addresses: usize) {
    let ca = Authority::new("Kubernetes", NOW, 1825).expect("a CA");
    let ips = request.needs.iter().take(addresses).map(|(need, _)| need.address).collect();
    let subject = Subject { common_name: "kubernetes".to_owned(), dns: Vec::new(), ips };
    let pair = ca.issue(&subject, NOW, 365).expect("a pair");
    let files = [
        file("ca.pem", ca.cert_pem().expect("PEM")),
        file("kubernetes.pem", pair.cert_pem),
        file("kubernetes-key.pem", pair.key_pem.reveal().to_vec()),
    ];
    let contents = (addresses > 0).then(|| Box::new(read(&request, &files)));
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
    assert_shows(&model, "▸ Use my files");
    assert_shows(&model, "Fix address");
    press(&mut model, "\t\t\n");
    assert_eq!(model.page, PageId::NODES);
    assert_shows(&model, "▸ 192.0.2.3");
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
