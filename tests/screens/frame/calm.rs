//! Every page is calm and true, and speaks to an operator in an operator's words.

use crossterm::event::KeyCode;
use quorate::{
    cluster::application::Application,
    logic::{record::Event, script::Step},
    ui::screen::{Model, Msg, Overlay, PageId, RunMode, update, wizard::answers::etcd::Purpose},
};

use super::{
    legibility::{frame, overlay_text, states, text, with_long_names},
    sizes::{all_pages, page_states},
};
use crate::{
    HEALTHY, key,
    lab::drill::{DRILL, drill},
    model_at, records,
    replay::playback::replayed,
    run::progress::{REPAIR, start_of},
    save_pictures,
    shared::{
        calm_frames::flaws,
        sweep::{self, sweep},
    },
    ui_text, words,
};

const SIZES: [(u16, u16); 2] = [(80, 24), (120, 40)];
const DEMO: &str = include_str!("../../../assets/demo/run.ndjson");
const EARLIER_DEMO: &str = include_str!("../../fixtures/screens/earlier-demo.ndjson");

fn describe_flaws(name: &str, model: &mut Model) -> String {
    let describe = |size| {
        let screen = text(&frame(model, size));
        match flaws(&screen).as_slice() {
            [] => String::new(),
            flaws => format!("{name}: {flaws:?}\n{screen}"),
        }
    };
    SIZES.map(describe).concat()
}

#[test]
fn no_page_has_a_cut_name_or_error_or_a_stale_line() {
    let problems: String =
        states().into_iter().map(|(name, mut model)| describe_flaws(&name, &mut model)).collect();
    assert!(problems.is_empty(), "{problems}");
}

#[test]
fn no_moment_of_a_replay_has_a_cut_name_or_error_or_a_stale_line() {
    for log in [DEMO, &with_long_names(REPAIR), HEALTHY] {
        let (mut model, mut due_ms) = (replayed(log.to_owned().leak(), 0), 0);
        for record in records(log) {
            model.run.apply(&record);
            if record.ms >= due_ms {
                due_ms = record.ms + if sweep::is_full() { 100 } else { 1000 };
                quorate::ui::screen::follow_replay(&mut model);
                let problems = describe_flaws(&format!("{} ms", record.ms), &mut model);
                assert!(problems.is_empty(), "{problems}");
            }
        }
    }
}

#[test]
fn the_search_for_flaws_finds_them() {
    let screen =
        " HEALTHY  \n▸ Start ─\none\ntwo\nthree\n╭\n│ ● …d-1 is up │ ✗ no rou… │\nsaved in /ro…\nq";
    assert_eq!(flaws(screen).len(), 5, "{:?}", flaws(screen));
}

#[test]
fn a_long_notice_is_shown_whole() {
    let mut model = model_at(HEALTHY, u64::MAX);
    let notice = format!("Not saved: {}permission denied.", "a long reason, ".repeat(10));
    model.notice = Some(notice.clone());
    let screen = words(&ui_text(&model));
    assert!(screen.contains(&notice) && screen.contains("▸ Leave"), "{screen}");
}

#[test]
fn promise_9_a_new_cluster_is_healthy_only_once_it_is_verified() {
    let mut model = Model::default();
    for record in records(HEALTHY).filter(|record| !matches!(record.event, Event::Output { .. })) {
        update(&mut model, Msg::Run(Box::new(record)));
        let screen = ui_text(&model);
        assert_eq!(screen.contains(" HEALTHY "), model.succeeded(), "{screen}");
    }
}

#[test]
fn a_repair_keeps_the_cluster_in_view_during_its_preflight() {
    let starts =
        records(EARLIER_DEMO).filter(|record| matches!(record.event, Event::RunStarted(_)));
    let start = starts.last().expect("the repair");
    let (mut live, replay) = (Model::default(), replayed(EARLIER_DEMO, start.ms));
    live.run.earlier = replayed(EARLIER_DEMO, start.ms - 1).run.last_seen_cluster();
    update(&mut live, Msg::Run(Box::new(start)));
    save_pictures("repair-preflight", &replay);
    for screen in [ui_text(&live), ui_text(&replay)] {
        for text in
            [" CHECKING ", "▸ Preflight ─ Changes", "last seen", "4 of 5 up", "▸ icc-etcd-5"]
        {
            assert!(screen.contains(text), "{text}\n{screen}");
        }
    }
}

#[test]
fn a_repair_follows_its_member_and_shows_the_command_that_matters() {
    for verb in ["remove", "add", "promote"] {
        let ms = start_of(REPAIR, "icc-etcd-1", &format!("members.{verb}"));
        for mut model in [model_at(REPAIR, ms), replayed(REPAIR, ms)] {
            save_pictures(&format!("repair-{verb}"), &model);
            let screen = words(&text(&frame(&mut model, (120, 40))));
            let (node, commands) = screen.split_once("$ etcdctl").expect("the command");
            assert!(
                node.contains("╭ icc-etcd-3") && node.contains("through icc-etcd-1"),
                "{screen}"
            );
            assert!(commands.contains(&format!("member {verb}")), "{screen}");
        }
    }
}

#[test]
fn a_node_that_the_user_has_picked_stays_selected_until_esc() {
    let [from, to] =
        ["members.remove", "members.promote"].map(|task| start_of(REPAIR, "icc-etcd-1", task));
    let mut model = model_at(REPAIR, from);
    key(&mut model, KeyCode::Up);
    for record in records(REPAIR).filter(|record| (from + 1..=to).contains(&record.ms)) {
        update(&mut model, Msg::Run(Box::new(record)));
        assert_eq!(model.node, 1);
    }
    key(&mut model, KeyCode::Esc);
    assert_eq!(model.node, 2);
}

#[test]
fn an_election_does_not_move_the_selection_in_the_drill() {
    let mut model = drill(10_900);
    key(&mut model, KeyCode::Right);
    assert!(!ui_text(&model).contains("Stop a second"));
    for record in records(DRILL).filter(|record| (10_901..=12_000).contains(&record.ms)) {
        update(&mut model, Msg::Run(Box::new(record)));
    }
    let screen = ui_text(&model);
    assert!(screen.contains("Stop a second member ▸ End the drill"), "{screen}");
}

/// The page, with all that its keys open and the explanations of all steps.
fn everything(model: &mut Model) -> String {
    let size = (120, 150);
    let mut all = text(&frame(model, size)) + &overlay_text(model, (80, 50));
    for (overlay, step) in Step::BOOTSTRAP
        .map(|step| (Overlay::Why, Some(step)))
        .into_iter()
        .chain([(Overlay::Help, None)])
    {
        (model.overlay, model.picked_lesson) = (Some(overlay), step);
        all += &text(&frame(model, (80, size.1)));
    }
    all
}

#[test]
fn an_operator_of_patroni_sees_no_classroom_and_no_kubernetes() {
    const FOREIGN: [&str; 13] = [
        "lab",
        "lesson",
        "student",
        "teacher",
        "course",
        "exercise",
        "exam",
        "practice",
        "predict",
        "handout",
        "kubernete",
        "kubeadm",
        "kubelet",
    ];
    // Two files on every node have these names, two menus list all applications, and the samples have
    // their own names, paths, CAs and comments.
    const ALLOWED: [&str; 11] = [
        ".lab.example",
        "to the cluster practice",
        "/home/student",
        "the CA \"Kubernetes\"",
        "/practice",
        "/lab/",
        "which does that itself",
        "kubernetes.pem",
        "kubernetes-key.pem",
        "The lab   ",
        " Kubernetes   ",
    ];
    let for_courses = [PageId::Welcome, PageId::Building, PageId::Exercises, PageId::Disposable];
    let states = all_pages().filter(|page| !for_courses.contains(page)).flat_map(page_states);
    let mut found = std::collections::BTreeSet::new();
    let is_for_operators = |model: &Model| {
        model.run.course.is_none() && model.lab.exercise.is_none() && model.replay.is_none()
    };
    for mut model in sweep(states.filter(is_for_operators)) {
        model.mode = RunMode::Live;
        model.inputs_mut().used_for = Some(Application::Patroni);
        model.answers.etcd.set_purpose(Purpose::Application(Application::Patroni));
        if let Some(started) = &mut model.run.started {
            started.cluster = "pg".parse().expect("a name");
        }
        for cell in everything(&mut model).split(['│', '\n']) {
            let is_foreign = |word: &str| FOREIGN.contains(&word.trim_end_matches('s'));
            if !ALLOWED.iter().any(|text| cell.contains(text))
                && cell.to_lowercase().split(|c: char| !c.is_alphabetic()).any(is_foreign)
            {
                found.insert(format!("{:?}: {}", model.page, cell.trim()));
            }
        }
    }
    assert!(found.is_empty(), "{found:#?}");
}
