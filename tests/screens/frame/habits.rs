//! The rules for keys, as seeded properties of every state of every page.

use std::{
    collections::BTreeSet,
    panic::{AssertUnwindSafe, catch_unwind},
    time::Duration,
};

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use proptest::{
    prelude::{Strategy, prop},
    strategy::ValueTree,
    test_runner::TestRunner,
};
use quorate::{
    app::user_files::completion::Completion,
    cluster::application::Application,
    logic::{connect::Client, run_view::RunPhase},
    runtime::ssh::{connect::RootAccess, prompt::Reply},
    ui::screen::{
        Context, Effect, Exit, Job, JobError, JobResult, Model, Msg, PageId, RunCommand, RunMode,
        cluster::{
            ClusterDialog, ClusterJob, ClusterResult,
            live::backups::{BackupJob, BackupReport},
        },
        frame::{Choice, SharedDialog},
        kit::outline::Control,
        lab::LabResult,
        run::RunDialog,
        update,
        wizard::{WizardResult, pages::import::job::ImportReport},
    },
};

use super::sizes::{all_pages, page_states};
use crate::{
    HEALTHY,
    cluster::backups::{NOW, listing},
    key, model_at, press,
    shared::sweep::sweep,
    ui_text,
    wizard::navigation::logged_in,
};

/// How many random cases each state gets in a full sweep.
const ROUNDS: usize = 4;
const MOVES: &[KeyCode] = &[KeyCode::Up, KeyCode::Down, KeyCode::Tab, KeyCode::BackTab];

struct Dice(TestRunner);

impl Dice {
    fn roll<S: Strategy>(&mut self, strategy: S) -> S::Value {
        strategy.new_tree(&mut self.0).expect("a value").current()
    }

    /// Moves the focus to a random control.
    fn wander(&mut self, model: &mut Model) {
        for code in self.roll(prop::collection::vec(prop::sample::select(MOVES), 0..8)) {
            key(model, code);
        }
    }
}

/// Checks each state in which the page gets the keys. `check` returns whether it applied.
fn for_every_state(mut check: impl FnMut(&mut Model, &mut Dice) -> bool) {
    let mut dice = Dice(TestRunner::default());
    let mut checked = 0;
    let mut failed = Vec::new();
    for _ in sweep(0..ROUNDS) {
        for mut model in all_pages().flat_map(page_states) {
            model.overlay = None;
            model.dialogs.clear();
            if model.replay.is_none() && !model.shell_has_focus() {
                let page = model.page;
                match catch_unwind(AssertUnwindSafe(|| check(&mut model, &mut dice))) {
                    Ok(applied) => checked += usize::from(applied),
                    Err(_) => failed.push(page),
                }
            }
        }
    }
    assert!(failed.is_empty(), "failed on {failed:?}");
    assert!(checked >= 5, "the property applied to only {checked} states");
}

fn ctrl(ch: char) -> Msg {
    Msg::Key(KeyEvent::new(KeyCode::Char(ch), KeyModifiers::CONTROL))
}

fn wait(model: &mut Model, ms: u64) -> Vec<Effect> {
    update(model, Msg::Tick(model.now + Duration::from_millis(ms)))
}

/// Types at eight keys a second. A newline is Enter.
fn type_text(model: &mut Model, text: &str) -> Vec<Effect> {
    let mut effects = Vec::new();
    for ch in text.chars() {
        effects.extend(press(model, if ch == '\n' { KeyCode::Enter } else { KeyCode::Char(ch) }));
        effects.extend(wait(model, 125));
    }
    effects
}

/// The text that the user has entered in each field. Defaults are left out.
fn entered(model: &mut Model) -> Vec<String> {
    let text = |index| {
        let field = model.field_at(index).filter(|field| !field.is_suggestion())?;
        Some(field.text().to_owned()).filter(|text| !text.is_empty())
    };
    (0..100).filter_map(text).collect()
}

/// The text of every field that has some.
fn texts(model: &mut Model) -> Vec<String> {
    let all = (0..100).filter_map(|index| Some(model.field_at(index)?.text().to_owned()));
    all.filter(|text| !text.is_empty()).collect()
}

fn is_in_field(model: &Model) -> bool {
    model.dialogs.is_empty() && model.outline().focused().is_some_and(Control::is_field)
}

fn exits(effects: &[Effect]) -> bool {
    effects.iter().any(|effect| matches!(effect, Effect::Exit(_)))
}

/// Whether the effect changes a machine, trusts a host key, or issues an application's key.
fn needs_deliberate_choice(effect: &Effect) -> bool {
    match effect {
        Effect::Send(RunCommand::Drill(_) | RunCommand::Remedy { .. })
        | Effect::Exit(Exit::UndoAll | Exit::StartOver)
        | Effect::Job(Job::Cluster(ClusterJob::Connect(..)))
        | Effect::Reply { reply: Reply::Yes, .. } => true,
        Effect::Send(command) => command.is_approval(),
        Effect::Job(Job::Cluster(ClusterJob::Backup(job))) => matches!(job, BackupJob::Rehearse(_)),
        _ => false,
    }
}

#[test]
fn every_printable_character_arrives_in_the_field() {
    for_every_state(|model, dice| {
        if !model.outline().has_fields() {
            return false;
        }
        dice.wander(model);
        // In a row of options, a word chooses a value. `clients` tests what any other line does.
        if matches!(model.outline().focused(), Some(Control::Options { .. })) {
            key(model, KeyCode::Tab);
        }
        let page = model.page;

        let printable: Vec<char> = ('!'..='~').chain(['ä', '界']).collect();
        let text = String::from_iter(dice.roll(prop::strategy::Just(printable).prop_shuffle()));
        let effects = type_text(model, &text);

        assert!(!exits(&effects) && model.page == page && model.overlay.is_none(), "{page:?}");
        assert!(entered(model).iter().any(|field| field.contains(&text)), "{}", ui_text(model));
        true
    });
}

/// Results that can arrive at any time, whichever page is open.
fn late_results(model: &Model) -> Vec<Msg> {
    let completion = Completion { suffix: "late".to_owned(), message: None };
    // One state has the second application already, and the first one is listed above it.
    let connected = model_at(HEALTHY, 0);
    let connections = ["accounts", "billing"].map(|name| {
        let client = Client { kind: Application::Patroni, name: name.parse().ok() };
        crate::cluster::connect::connection(&connected, client, 12)
    });

    let mut results = vec![
        JobResult::PathCompleted { prefix: "/earlier".to_owned(), completion },
        JobResult::Cluster(ClusterResult::ApplicationsChecked(Some(Vec::new()))),
        JobResult::Cluster(ClusterResult::ConnectionsListed(Ok(connections.into()))),
        JobResult::Cluster(ClusterResult::FirewallsRead(Vec::new())),
        JobResult::Cluster(ClusterResult::Backup(Box::new(BackupReport::Listed {
            status: listing(),
            now_unix: NOW,
        }))),
        JobResult::Cluster(ClusterResult::Backup(Box::new(BackupReport::Finished(Err(
            JobError::new("late"),
        ))))),
        JobResult::Cluster(ClusterResult::Edit(Err(JobError::new("late")))),
        JobResult::Wizard(WizardResult::Import(ImportReport::Failed(JobError::new("late")))),
        JobResult::Wizard(WizardResult::CsrsWritten(Err(JobError::new("late")))),
        JobResult::Lab(LabResult::ReportWritten(Err(JobError::new("late")))),
    ];
    // The last login would end the page that asks for it.
    for address in model.answers.nodes.logins.keys().skip(1) {
        results.push(JobResult::Wizard(WizardResult::LoginFinished {
            address: *address,
            login: logged_in(RootAccess::Sudo, 5, None),
        }));
    }

    let mut messages: Vec<_> = results.into_iter().map(Msg::Done).collect();
    messages.extend([Msg::Tick(model.now + Duration::from_secs(2)), Msg::Resized(80, 30)]);
    messages
}

#[test]
fn late_results_change_neither_text_nor_focus() {
    /// A list entry's description can report a result.
    fn focused(model: &Model) -> String {
        let outline = model.outline();
        match outline.focused() {
            Some(Control::Entry { title, .. }) if !title.is_empty() => title.clone(),
            Some(Control::Button { label, .. }) => label.clone(),
            _ => format!("control {:?}", outline.focus),
        }
    }

    for_every_state(|model, dice| {
        dice.wander(model);
        if is_in_field(model) {
            type_text(model, &dice.roll("[a-z0-9]{1,6}"));
        }

        let before = (model.page, entered(model), focused(model));
        let mut results = late_results(model);
        while !results.is_empty() {
            update(model, results.swap_remove(dice.roll(0..results.len())));
            assert_eq!((model.page, entered(model), focused(model)), before, "{}", ui_text(model));
        }
        true
    });
}

#[test]
fn tab_reaches_every_field_and_button_and_shows_where_it_is() {
    for_every_state(|model, dice| {
        dice.wander(model);
        let mut reached = BTreeSet::new();
        for _ in 0..2 * model.outline().controls.len() {
            key(model, KeyCode::Tab);
            let outline = model.outline();
            reached.extend(outline.focus);
            if let Some(Control::Button { label, .. }) = outline.focused() {
                let label = if outline.is_on_more { "More" } else { label };
                assert!(ui_text(model).contains(&format!("▸ {label}")), "{}", ui_text(model));
            }
        }

        for (index, control) in model.outline().controls.iter().enumerate() {
            assert!(
                control.is_entry() || reached.contains(&index),
                "{control:?}\n{}",
                ui_text(model)
            );
        }
        !reached.is_empty()
    });
}

#[test]
fn back_and_forward_lose_nothing() {
    for_every_state(|model, dice| {
        if !model.outline().has_fields() {
            return false;
        }
        dice.wander(model);
        type_text(model, &dice.roll("[a-z]{1,6}"));
        let (page, before) = (model.page, texts(model));

        key(model, KeyCode::Esc);
        match page {
            PageId::NODES => drop(type_text(model, "own")),
            PageId::SETTINGS => crate::select_entry(model, "Change settings"),
            PageId::Connect => crate::select_entry(model, "Add another"),
            PageId::Import => {
                model.capabilities.import = true;
                type_text(model, "existing");
            }
            _ => {}
        }
        let is_offered_edit = page == PageId::Edit && model.page == PageId::Connect;
        if is_offered_edit {
            crate::letter(model, 'a');
        } else {
            key(model, KeyCode::Enter);
        }
        // Once the logins work, Access is skipped, and only Back reaches it.
        if (page, model.page) == (PageId::ACCESS, PageId::CERTIFICATES) {
            key(model, KeyCode::Esc);
        }

        assert_eq!((model.page, texts(model)), (page, before), "{}", ui_text(model));
        true
    });
}

/// Makes the machines the user's own. Returns `false` for a page that comes after a confirmed plan.
fn as_unconfirmed(model: &mut Model) -> bool {
    model.mode = RunMode::Live;
    let is_in_drill = model.run.drill.as_ref().is_some_and(|drill| !drill.ended);
    !matches!(model.page, PageId::Guided | PageId::ByHand) && !is_in_drill
}

#[test]
fn until_a_plan_is_confirmed_repeated_enter_changes_no_real_machine() {
    for_every_state(|model, dice| {
        if !as_unconfirmed(model) {
            return false;
        }
        // After a run, moving to a drill's stop or to a remedy is the deliberate choice.
        if !matches!(
            model.page,
            PageId::Drill | PageId::Split | PageId::Cluster | PageId::HOST_KEYS
        ) {
            dice.wander(model);
        }
        for _ in 0..12 {
            let screen = ui_text(model);
            let effects = press(model, KeyCode::Enter);
            assert!(!effects.iter().any(needs_deliberate_choice), "{screen}");
            if exits(&effects) {
                break;
            }
        }
        true
    });
}

#[test]
fn repeated_enter_never_leaves_a_students_work_to_quorate() {
    let mut dice = Dice(TestRunner::default());
    for round in 0..ROUNDS {
        for mut model in [PageId::Guided, PageId::ByHand].into_iter().flat_map(page_states) {
            (model.mode, model.capabilities.shell) = (RunMode::Live, true);
            model.run.course =
                Some(quorate::logic::training::course::Course::handout().syllabus.clone());
            model.run.student = Some("Ada".to_owned());
            // In the shell's menu, moving to an entry is the deliberate choice. So is any move
            // after quorate has done a required step, because it asks only once.
            let has_answered = model
                .run
                .nodes
                .iter()
                .all(|node| node.is_past(quorate::logic::script::Step::Certificates));
            if round > 0 && model.page == PageId::Guided && !has_answered {
                dice.wander(&mut model);
            }
            for _ in 0..12 {
                let screen = ui_text(&model);
                assert_eq!(
                    crate::lab::lab_page::handed_over(&press(&mut model, KeyCode::Enter)),
                    None,
                    "{screen}"
                );
            }
        }
    }
}

#[test]
fn a_password_on_a_question_without_fields_does_nothing() {
    let questions = [
        PageId::HOST_KEYS,
        PageId::CERTIFICATES,
        PageId::ETCD,
        PageId::Changes,
        PageId::Backups,
        PageId::Connect,
    ];
    for_every_state(|model, dice| {
        let is_connecting = model.page == PageId::Run && model.run.phase == RunPhase::Preflight;
        if !(questions.contains(&model.page) || is_connecting) || model.typing() {
            return false;
        }
        model.capabilities.shell = true;

        let before = (model.page, model.outline().focus);
        for first in ('a'..='z').chain('1'..='5') {
            let password = format!("{first}{}\n", dice.roll("[a-p]{2}-[a-z0-9]{4}"));
            let effects = type_text(model, &password);
            assert!(!exits(&effects) && !effects.iter().any(needs_deliberate_choice), "{password}");
            assert!(model.dialogs.is_empty() && model.overlay.is_none(), "{password}");
            assert_eq!((model.page, model.outline().focus), before, "{password}");
        }
        true
    });
}

#[test]
fn a_dialog_takes_yes_and_no_but_no_other_word() {
    for (typed, selected) in [
        ("y", Choice::change("Change them")),
        ("YES", Choice::change("Change them")),
        ("j", Choice::change("Change them")),
        ("j ", Choice::change("Change them")),
        ("yes ", Choice::change("Change them")),
        ("no", Choice::cancel()),
        ("yn", Choice::cancel()),
        ("ny", Choice::cancel()),
        ("yesterday", Choice::cancel()),
        ("jenny", Choice::cancel()),
        ("change", Choice::cancel()),
        ("2", Choice::cancel()),
    ] {
        let mut model = model_at(HEALTHY, 500);
        model.ask(RunDialog::Start);
        type_text(&mut model, typed);
        let (open, view) = model.dialog().expect("a dialog");
        assert_eq!(view.choices()[open.selected], selected, "{typed}");
    }
}

#[test]
fn ctrl_c_only_cancels_a_confirmation_and_ctrl_l_redraws() {
    let mut model = model_at(HEALTHY, 500);
    model.ask(ClusterDialog::UndoAll("prod".to_owned()));
    assert!(matches!(update(&mut model, ctrl('l'))[..], [Effect::Redraw]));
    assert!(update(&mut model, ctrl('c')).is_empty() && model.dialogs.is_empty());
}

#[test]
fn a_dialog_leaves_the_page_beside_it_intact() {
    let edges = |model: &Model| -> Vec<String> {
        ui_text(model).lines().take(21).map(|row| row.chars().take(10).collect()).collect()
    };
    let mut model = model_at(HEALTHY, 3000);
    let before = edges(&model);
    model.ask(SharedDialog::Stop);
    assert_eq!(edges(&model), before);
}

#[test]
fn an_overlay_takes_the_keys_of_less() {
    let mut model = model_at(HEALTHY, 3000);
    let mut after = |keys: &str| {
        assert!(!exits(&type_text(&mut model, keys)));
        // The first row has the clock.
        ui_text(&model).lines().skip(1).collect::<Vec<_>>().join("\n")
    };
    let top = after("?");
    for (down, up) in [("j", "k"), (" ", "b"), ("d", "u"), ("G", "g")] {
        assert_ne!(after(down), top, "{down:?}");
        assert_eq!(after(up), top, "{up:?}");
    }

    assert!(!top.contains("quorum"));
    assert!(after("/QUORUM\n").contains("quorum"));
    assert!(after("/qqq\n").contains("No line contains \"qqq\"."));
    after("q");
    assert!(model.overlay.is_none() && model.dialogs.is_empty());
}

#[test]
fn esc_leaves_a_plan_that_is_still_being_prepared() {
    let mut model = model_at(HEALTHY, 100);
    model.capabilities.back = Some(quorate::ui::screen::OpenedFrom::Wizard { has_unnamed: false });
    let effects = press(&mut model, KeyCode::Esc);
    assert!(matches!(
        effects[..],
        [Effect::Send(RunCommand::Stop { .. }), Effect::Exit(Exit::Back)]
    ));
}

#[test]
fn quitting_takes_a_second_ctrl_c_if_it_would_lose_typed_text() {
    assert!(
        exits(&update(&mut crate::cluster::edits::upgrading(), ctrl('c'))),
        "it has only defaults"
    );

    let mut model = crate::cluster::edits::adding();
    assert!(!exits(&update(&mut model, ctrl('c'))));
    type_text(&mut model, "1");
    assert!(!exits(&update(&mut model, ctrl('c'))));
    assert!(exits(&update(&mut model, ctrl('c'))));
}

#[test]
fn a_list_and_its_buttons_take_the_keys_of_other_installers() {
    let mut model = crate::cluster::edits::menu();
    let last = model.outline().controls.iter().rposition(Control::is_entry);
    for (message, focus) in [
        (ctrl('n'), Some(1)),
        (ctrl('p'), Some(0)),
        (Msg::Key(KeyCode::PageDown.into()), last),
        (Msg::Key(KeyCode::PageUp.into()), Some(0)),
    ] {
        update(&mut model, message);
        assert_eq!(model.outline().focus, focus);
    }

    type_text(&mut model, " ");
    assert_eq!(model.page, PageId::Changes, "in a list, Space only selects");
    key(&mut model, KeyCode::Tab);
    type_text(&mut model, " ");
    assert_eq!(model.page, PageId::Edit);
}

#[test]
fn a_removed_machine_can_be_restored() {
    let mut model = Model::from(Context { page: PageId::NODES, ..Context::default() });
    type_text(&mut model, "192.0.2.1\n192.0.2.2\n");
    key(&mut model, KeyCode::Up);
    update(&mut model, ctrl('u'));
    key(&mut model, KeyCode::Down);
    assert_eq!(entered(&mut model), ["192.0.2.1"]);
    update(&mut model, ctrl('y'));
    assert_eq!(entered(&mut model), ["192.0.2.1", "192.0.2.2"]);
}

#[test]
fn down_enters_the_member_table_at_its_first_row() {
    let mut model = model_at(HEALTHY, u64::MAX);
    for node in 0..3 {
        key(&mut model, KeyCode::Down);
        assert_eq!(model.node, node);
    }
}
