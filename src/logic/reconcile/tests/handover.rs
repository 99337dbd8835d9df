//! Someone else's cluster is offered a takeover or an adoption only if that can work.

use super::*;
use crate::logic::{findings::Fix, steps::NodeFiles, survey::process::Launch};

/// Five serving members that someone else's flags have started.
fn foreign(change: impl FnOnce(&mut World)) -> World {
    let mut world = serving(|_| ());
    world.set_target_version("3.4.23");
    world.run();
    for facts in world.nodes() {
        facts.process.as_mut().unwrap().ignores_env_file = true;
        facts.applied = None;
    }
    change(&mut world);
    world
}

fn from_a_shell(world: &mut World) {
    let process = world.node(2).process.as_mut().unwrap();
    (process.unit, process.shared_unit) = (None, Some("ssh.service".to_owned()));
    let (user, directory) = ("root".to_owned(), "/root".to_owned());
    process.launch = Some(Launch { user, directory, settings: BTreeMap::new() });
}

fn without_quorum(world: &mut World) {
    for facts in world.nodes() {
        facts.queries.running = Answer::Unknown;
        facts.unit.insert("ActiveState".to_owned(), "activating".to_owned());
    }
}

fn with_one_left_out(world: &mut World) {
    world.node(3).queries.running = Answer::Unknown;
    world.node(3).unit.insert("ActiveState".to_owned(), "activating".to_owned());
}

fn with_one_cut_off(world: &mut World) {
    (world.etcd(3).serves_reads, world.etcd(3).leader) = (false, None);
}

fn with_a_name_to_lose(world: &mut World) {
    world.tls(1).local_names.insert("localhost".to_owned());
    world.tls(1).other_names.insert("etcd.example.org".to_owned());
}

/// The keys of the findings, and whether any of them offers the takeover.
fn takeover(mut world: World) -> (Vec<String>, bool) {
    let digest = world.assess().file.digest;
    let file = NodeFiles::placeholder("/key.pem".into(), Arc::default());
    let files = world.surveys.keys().map(|name| (name.clone(), file.clone())).collect();
    let found = takeover_offer(world.inputs(&digest), &files, &world.surveys, &[]);
    let mut offers = found.iter().flat_map(Diagnosis::fixes);
    let is_offered = offers.any(|fix| matches!(fix, Fix::TakeOver { .. }));
    (found.into_iter().map(|finding| finding.key).collect(), is_offered)
}

#[test]
fn a_takeover_that_would_fail_gives_way_to_its_reason() {
    assert_eq!(takeover(foreign(|_| ())), (vec!["takeover".to_owned()], true));
    for (change, reason) in [
        (from_a_shell as fn(&mut World), "cannot-take-over/own-unit"),
        (without_quorum, "repair-first/apart"),
        (with_one_left_out, "repair-first/apart"),
        (with_one_cut_off, "repair-first/apart"),
        (with_a_name_to_lose, "names-needed/takeover"),
    ] {
        let keys = vec![reason.to_owned(), "takeover/later".to_owned()];
        assert_eq!(takeover(foreign(change)), (keys, false));
    }
}

#[test]
fn a_member_whose_certificate_has_expired_does_not_hinder_the_takeover() {
    let world = foreign(|world| {
        with_one_left_out(world);
        world.tls(3).certificate = CertificateState::Unusable;
    });
    assert_eq!(takeover(world), (vec!["takeover".to_owned()], true));
}

#[test]
fn an_adoption_that_would_fail_gives_the_way_there_at_once() {
    let refusal = |change: fn(&mut World)| {
        let mut world = foreign(change);
        world.known = None;
        let assessment =
            Assessment::as_found(world.inputs(&Digest::of(b"file")), &mut world.surveys.clone());
        let inputs = world.inputs(&assessment.file.digest);
        reason(inputs, &assessment, &world.surveys, Reason::ConfirmCluster(world.id), None)
    };
    assert!(matches!(refusal(|_| ()).conditional_fixes()[..], [Fix::Adopt { .. }]));

    let hindered = refusal(from_a_shell);
    assert_eq!(hindered.conditional_fixes(), []);
    assert!(hindered.manual_steps()[0].commands.contains("ExecStart=/usr/bin/etcd"));

    let remedy = refusal(with_a_name_to_lose).remedy_for("prod/");
    assert!(remedy.contains("`quorate certs renew prod/`"), "{remedy}");
}
