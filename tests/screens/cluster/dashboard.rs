//! The Cluster page as a dashboard: true in every state, at every size.

mod cut_off;
mod details;
mod fixes;
mod layout;
mod menu;
mod scene;

use crossterm::event::KeyCode;
use quorate::logic::survey::journal::Topic;
use quorate::{
    cluster::MemberId,
    logic::{
        record::{Event, Record, RunOutcome},
        steps::backup::status::{BackupEntry, BackupStatus},
    },
    ui::export::frames::{RenderOptions, render_still},
    ui::screen::{
        Appearance, Effect, Job, JobResult, Model, PageId, RunCommand,
        cluster::{
            ClusterJob, ClusterResult,
            live::{backups::BackupReport, repair_options::RepairOptions, vitals::MAX_SAMPLES},
            pages::cluster::{ClusterAction, choices},
        },
        status_line,
    },
};
use ratatui::buffer::Cell;

use self::scene::{LONG, SHORT, Scene};
use super::live::status;
use crate::{
    AGREES, HEALTHY, draw, key, model_at, records, shared::sweep::sweep, snapshot, ui_text,
};

const CAN_REPAIR: RepairOptions =
    RepairOptions { can_repair: true, findings: Vec::new(), error: None };

fn starts_check(effects: &[Effect]) -> bool {
    effects
        .iter()
        .any(|effect| matches!(effect, Effect::Job(Job::Cluster(ClusterJob::CheckRepair))))
}

fn open(model: &mut Model, action: ClusterAction) {
    assert!(choices(model, &model.live).contains(&action), "{action:?}");
    model.pages.cluster.dashboard.choose(action);
    key(model, KeyCode::Enter);
}

#[track_caller]
fn assert_shows(model: &Model, present: &[&str], absent: &[&str]) {
    let screen = ui_text(model);
    assert!(present.iter().all(|text| screen.contains(text)), "{present:?}\n{screen}");
    assert!(!absent.iter().any(|text| screen.contains(text)), "{absent:?}\n{screen}");
}

#[test]
fn pages() {
    for (name, prefix, signs) in [
        ("healthy", SHORT, "+++++"),
        ("degraded", SHORT, "++++x"),
        ("no-quorum", SHORT, "+xx"),
        ("seven", LONG, "+++w++l"),
        ("single", SHORT, "+"),
    ] {
        let mut scene = Scene::new(signs.len(), prefix);
        scene.model.capabilities.backups = true;
        for poll in 0..38 {
            scene.poll(&if poll < 30 { "+".repeat(signs.len()) } else { signs.to_owned() });
        }
        if let Some(cut_off) = signs.find('w') {
            scene.break_path(0, cut_off);
        }
        scene.finish(JobResult::Cluster(ClusterResult::RepairChecked(RepairOptions {
            can_repair: signs.contains('x'),
            ..CAN_REPAIR
        })));
        snapshot(&format!("dashboard-{name}"), scene.model);
    }
}

#[test]
fn without_a_quorum_the_picture_has_no_lines_to_the_members_that_are_down() {
    let has_cross = |signs: &str| {
        let mut scene = Scene::new(signs.len(), SHORT);
        scene.poll(signs);
        scene.break_path(0, 4);
        crate::ui_text(&scene.model).contains('×')
    };
    assert!(has_cross("++++x") && !has_cross("wwxxx"));
}

/// What the header, the table and the picture have to show for these signs of [`Scene::status`].
fn assert_agreement(screen: &str, signs: &str, is_ascii: bool, has_picture: bool) {
    let voters = signs.chars().filter(|sign| !"l-".contains(*sign)).count();
    let (serving, needed) = (signs.matches('+').count(), voters / 2 + 1);
    let is_unknown = signs.chars().all(|sign| sign == 't');
    let badge = match serving {
        _ if is_unknown => " UNKNOWN ",
        _ if serving == signs.len() => " HEALTHY ",
        _ if serving >= needed => " DEGRADED ",
        _ => " NO QUORUM ",
    };
    let rows: Vec<_> = screen.lines().collect();
    assert!(rows[0].contains(badge), "{badge}\n{screen}");
    let head = rows.iter().position(|row| row.contains("STATUS")).expect("the table");
    let leader = signs.find('+').filter(|_| serving >= needed);
    for (index, sign) in signs.chars().enumerate() {
        let (word, symbols) = match sign {
            _ if is_unknown => ("unknown", "??"),
            '+' if leader == Some(index) => ("started", "★*"),
            '+' if leader.is_some() => ("started", "●#"),
            '+' | 'w' => ("no quorum", "◐%"),
            'x' => ("down", "✗x"),
            't' => ("no answer", "✗x"),
            'l' => ("learner", "◇L"),
            _ => ("not a member", "--"),
        };
        let (row, number) = (rows[head + 1 + index], index + 1);
        let Some(row) = row.split(['│', '|']).nth(1) else {
            assert!(rows.len() < 24 && row.contains("t shows all"), "{screen}");
            break;
        };
        assert!(row.contains(word) && row.contains(&format!("etcd-{number} ")), "{word}\n{screen}");
        assert_eq!(row.contains("leader"), leader == Some(index), "{screen}");
        if has_picture && !is_ascii {
            let symbol = symbols.chars().next().expect("a symbol");
            let is_label = |after: &str| {
                after.split(' ').next().is_some_and(|name| name.ends_with(&number.to_string()))
            };
            let is_drawn = screen.split(&format!("{symbol} ")).skip(1).any(is_label);
            assert!(is_drawn, "{symbol} {number}\n{screen}");
        }
    }
    if has_picture {
        let up = if leader.is_some() { serving } else { serving + signs.matches('w').count() };
        let count =
            if is_unknown { "state unknown".to_owned() } else { format!("{up} of {voters} up") };
        assert!(screen.contains(&count), "{count}\n{screen}");
        let chart = rows.iter().find(|row| row.contains("│ members  ") && !is_unknown);
        assert!(chart.is_none_or(|row| row.contains(&format!("  {up} up "))), "{screen}");
    }
}

#[test]
fn the_header_the_picture_and_the_table_agree_at_every_size_and_in_every_state() {
    let states = [
        "+", "x", "t", "+++", "x++", "+xx", "www", "++l", "+++++", "++w+x", "t++++", "++++-",
        "xxxxx", "ttttt", "+++++++", "x+t+w++", "++xxxx+", "++++++l",
    ];
    let sizes = [(60, 16), (80, 24), (100, 30), (160, 24), (80, 40), (120, 40), (200, 50)];
    for (signs, prefix) in
        sweep(states.into_iter().flat_map(|signs| [(signs, SHORT), (signs, LONG)]))
    {
        let mut scene = Scene::new(signs.len(), prefix);
        scene.poll(signs);
        for (width, height) in sizes {
            let [colored, plain, ascii] =
                [(true, false), (false, false), (false, true)].map(|(color, ascii)| {
                    scene.model.appearance = Appearance { color, ascii };
                    draw(&scene.model, width, height).backend().to_string()
                });
            assert_eq!(colored, plain, "color changes no text");
            let has_picture = colored.contains("╭ Cluster ");
            assert!(has_picture || height < 40, "{colored}");
            assert!(height < 24 || !colored.contains("a larger window"), "{colored}");
            assert_agreement(&colored, signs, false, has_picture);
            assert_agreement(&ascii, signs, true, has_picture);
            let marks = |screen: &str| screen.matches('?').count();
            assert!(
                signs.contains('t') || marks(&ascii) == marks(&colored),
                "a symbol is lost:\n{ascii}"
            );
        }
    }
}

#[test]
fn advice_waits_behind_w() {
    let mut scene = Scene::new(3, SHORT);
    scene.poll("+++");
    let screen = draw(&scene.model, 200, 50).backend().to_string();
    assert!(!screen.contains("--rehearse"), "{screen}");
    key(&mut scene.model, KeyCode::Char('w'));
    assert_shows(&scene.model, &["--rehearse"], &[]);
}

#[test]
fn the_help_is_a_dialog_in_a_large_window_and_never_scrolls_out_of_view() {
    let mut scene = Scene::new(3, SHORT);
    scene.poll("+++");
    key(&mut scene.model, KeyCode::Char('?'));
    for _ in 0..9 {
        key(&mut scene.model, KeyCode::PageDown);
    }
    assert_shows(&scene.model, &["bundle  "], &["Your cluster is up"]);
    for _ in 0..9 {
        key(&mut scene.model, KeyCode::PageUp);
    }
    let screen = draw(&scene.model, 200, 50).backend().to_string();
    for text in ["Your cluster is up", "Ctrl-C", "WAL  ", "○ not started"] {
        assert!(screen.contains(text), "{text}\n{screen}");
    }
}

#[test]
fn a_broken_path_is_shown_without_color_and_without_braille() {
    let mut scene = Scene::new(5, SHORT);
    scene.break_path(1, 3);
    scene.model.appearance.color = false;
    assert_shows(&scene.model, &["×"], &[]);
    scene.model.appearance.ascii = true;
    assert_shows(&scene.model, &["2 cannot reach 4"], &[]);
}

#[test]
fn a_cluster_that_was_not_seen_lately_is_unknown() {
    let mut scene = Scene::new(5, SHORT);
    scene.poll("+++++");
    scene.wait(3);
    let redraw_after = scene.model.redraw_after().expect("a redraw, even if the poll hangs");
    scene.wait(redraw_after.as_secs() + 1);
    assert_shows(
        &scene.model,
        &[" UNKNOWN ", "? unknown"],
        &["started", "is up", "leader  ", "✓", "just now"],
    );
}

#[test]
fn members_that_only_run_are_not_shown_as_up() {
    let before_reports = AGREES.lines().take_while(|line| !line.contains(r#""kind":"member""#));
    let model = model_at(&before_reports.collect::<Vec<_>>().join("\n"), u64::MAX);
    assert_shows(&model, &[], &["5 of 5 up", "HEALTHY"]);
}

/// The steps of a check can end while a member is cut off.
#[test]
fn steps_that_have_ended_are_no_success_before_the_verdict() {
    let is_result = |line: &&str| line.contains(r#""kind":"member""#) || line.contains("run_ended");
    let log: Vec<_> = AGREES.lines().filter(|line| !is_result(line)).collect();
    let model = model_at(&log.join("\n"), u64::MAX);
    assert_eq!((model.page, model.step(), model.running()), (PageId::Run, None, true));
    assert_eq!(status_line(&model), "Checking the result.");
    assert_shows(&model, &[], &["5 of 5 up", "HEALTHY"]);
}

#[test]
fn a_member_that_has_rejoined_has_the_id_that_etcd_reports() {
    let mut scene = Scene::new(3, SHORT);
    let (old, new) = (scene.model.run.nodes[2].plan.id, MemberId(0xabcd_ef01_2345_6789));
    let mut status = scene.status("+++");
    for seen in status.members.iter_mut().flat_map(|member| &mut member.response) {
        seen.members[2].id = new;
        seen.id = if seen.id == old { new } else { seen.id };
    }
    scene.finish(JobResult::Refreshed(Box::new(status)));
    assert_shows(&scene.model, &[&new.to_string(), " HEALTHY "], &[&old.to_string(), "new ID"]);
    key(&mut scene.model, KeyCode::Char('t'));
    assert_shows(&scene.model, &[&new.to_string()], &[&old.to_string(), ",2379"]);
}

#[test]
fn repair_is_offered_only_if_the_planner_has_a_change() {
    let mut scene = Scene::new(5, SHORT);
    assert!(starts_check(&scene.poll("++++x")));
    assert!(!starts_check(&scene.poll("++++x")), "one check at a time");
    assert_shows(&scene.model, &["Checking whether quorate"], &["Repair"]);
    scene.finish(JobResult::Cluster(ClusterResult::RepairChecked(RepairOptions::default())));
    assert!(!starts_check(&scene.poll("++++x")), "the fault is the same");
    assert_shows(&scene.model, &["A check found no cause."], &["Repair"]);
    assert!(starts_check(&scene.poll("+++xx")));
    scene.finish(JobResult::Cluster(ClusterResult::RepairChecked(CAN_REPAIR)));
    assert_shows(&scene.model, &["▸ Repair", "Start etcd on both."], &[]);
    assert!(starts_check(&scene.poll("++++w")));
    assert_shows(&scene.model, &[], &["Repair"]);
}

#[test]
fn the_offer_of_a_repair_is_logged_once_so_that_a_recording_shows_it() {
    let checked = |scene: &mut Scene, options| {
        scene.finish(JobResult::Cluster(ClusterResult::RepairChecked(options)))
    };
    let mut scene = Scene::new(5, SHORT);
    scene.poll("++++x");
    assert!(checked(&mut scene, RepairOptions::default()).is_empty());

    scene.poll("+++xx");
    let effects = checked(&mut scene, CAN_REPAIR);
    let [Effect::Send(RunCommand::Record(events))] = &effects[..] else { panic!("no record") };
    assert_eq!(events, &[Event::RepairOffered]);
    scene.model.run.apply(&Record::new(0, Event::RepairOffered));
    assert!(checked(&mut scene, CAN_REPAIR).is_empty());

    let mut log: Vec<_> = records(HEALTHY).collect();
    let end = log.pop().expect("the run's end");
    let (ended, continue_with) = (RunOutcome::Succeeded, None);
    log.push(Record::new(
        end.ms,
        Event::Judged { ended, continue_with, has_proved_data_equal: true },
    ));
    let mut picture_after = |event| {
        log.push(Record::new(end.ms, event));
        let picture = render_still(&log, end.ms, &RenderOptions::default());
        picture.content.iter().map(Cell::symbol).collect::<String>()
    };
    let degraded = picture_after(Event::StatusPolled(status(&model_at(HEALTHY, u64::MAX), &[3])));
    assert!(degraded.contains("DEGRADED") && !degraded.contains("Repair"), "{degraded}");
    let offered = picture_after(Event::RepairOffered);
    assert!(offered.contains("Repair"), "{offered}");
}

#[test]
fn after_the_loss_of_all_data_backups_shows_the_outage_and_selects_the_newest_restore() {
    let mut scene = Scene::new(5, SHORT);
    scene.model.capabilities.backups = true;
    scene.poll("xxxxx");
    open(&mut scene.model, ClusterAction::Backups);
    let node = "icc-etcd-2".parse().expect("a name");
    let backups = ["900 5 /new.db", "100 5 /old.db"]
        .map(|line| BackupEntry::parse(&node, line).expect("a backup"));
    let status = BackupStatus { backups: backups.into(), ..BackupStatus::default() };
    scene.finish(JobResult::Cluster(ClusterResult::Backup(Box::new(BackupReport::Listed {
        status,
        now_unix: 1_000,
    }))));
    scene.poll("xxxxx");
    assert_eq!(scene.model.page, PageId::Backups);
    assert_shows(
        &scene.model,
        &[" NO QUORUM ", "▸ Restore", "/new.db"],
        &["HEALTHY", "▸ Back up now"],
    );
}

#[test]
fn a_members_log_is_the_journal_of_its_etcd_and_follows_it() {
    let read = |effects: Vec<Effect>| {
        effects.into_iter().find_map(|effect| match effect {
            Effect::Job(Job::Cluster(ClusterJob::ReadJournal { node, cursor, .. })) => {
                Some(format!("{node} {cursor}"))
            }
            _ => None,
        })
    };
    let mut scene = Scene::new(3, SHORT);
    scene.model.window = (200, 50);
    assert_eq!(read(scene.wait(5)), None, "the page does not show it unasked");
    key(&mut scene.model, KeyCode::Up);
    key(&mut scene.model, KeyCode::Char('l'));
    assert_eq!(read(scene.wait(0)).as_deref(), Some("icc-etcd-3 "));
    assert_eq!(read(scene.wait(5)), None, "one read at a time");
    scene.read_journal();
    assert_eq!(read(scene.wait(1)).as_deref(), Some("icc-etcd-3 s=1"));
    let node = scene.model.run.nodes[2].plan.name.clone();
    let outage = Err(quorate::ui::screen::JobError::new("timed out"));
    scene.finish(JobResult::Cluster(ClusterResult::JournalRead {
        node: node.clone(),
        topic: Topic::All,
        tail: outage,
    }));
    assert_shows(&scene.model, &["keeps trying", "apply request"], &[]);
    scene.finish(JobResult::Cluster(ClusterResult::JournalRead {
        node,
        topic: Topic::All,
        tail: Ok(None),
    }));
    assert_shows(
        &scene.model,
        &["icc-etcd-3 · etcd's journal", "! apply request took too long"],
        &[],
    );
    crate::save_pictures("journal", &scene.model);
    key(&mut scene.model, KeyCode::Left);
    assert_shows(&scene.model, &["icc-etcd-2 · etcd's journal"], &["apply request"]);
    assert_eq!(read(scene.wait(0)).as_deref(), Some("icc-etcd-2 "));
}

#[test]
fn the_history_has_a_fixed_size_and_quiet_polls_are_not_logged() {
    let mut scene = Scene::new(5, SHORT);
    for _ in 0..3 * MAX_SAMPLES {
        assert!(scene.poll("+++++").is_empty());
    }
    assert_eq!(scene.model.live.vitals.samples().len(), MAX_SAMPLES);
    assert_shows(&scene.model, &["verified 15 min ago"], &[]);
    open(&mut scene.model, ClusterAction::Vitals);
    assert_shows(&scene.model, &["last 5 min"], &[]);
}

#[test]
fn the_write_rate_is_the_growth_of_the_revision() {
    let mut scene = Scene::new(3, SHORT);
    for (revision, rate) in [(100, None), (130, Some(600)), (130, Some(0)), (7, None)] {
        scene.wait(3);
        let mut status = scene.status("+++");
        for answer in status.members.iter_mut().flat_map(|member| &mut member.response) {
            answer.revision = Some(revision);
        }
        scene.finish(JobResult::Refreshed(Box::new(status)));
        assert_eq!(
            scene.model.live.vitals.samples().back().expect("a poll").writes_per_minute,
            rate
        );
    }
}
