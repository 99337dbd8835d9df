//! The progress page of a setup: its layout at each size, its bars, its commands and its keys.

use crossterm::event::KeyCode;
use quorate::{
    logic::record::Record,
    ui::screen::{Model, Msg, Overlay, PageId, kit::keymap::Command, update},
};
use ratatui::style::{Color, Modifier};
use serde_json::{Value, json};

use crate::{
    HEALTHY, assert_snapshot,
    frame::legibility::{SIZES, frame, text, with_members},
    key, model_at, save_pictures, ui_text,
};

/// A real setup with Debian's package, logged before a task had its command.
const OLD_SETUP: &str = include_str!("../../fixtures/screens/three-members.ndjson");
const DESIGNED_SIZE: (u16, u16) = (120, 36);
const COMMAND: &str = "apt-get install etcd-server etcd-client";
const SCRIPT: &str = "install || { patiently apt-get update -q && install; }";

/// The IDs and titles of a step's tasks.
type Tasks = [(&'static str, &'static str); 4];

const CERTIFICATES: Tasks = [
    ("certificates.directory", "Create /etc/etcd"),
    ("certificates.ca", "Copy ca.pem"),
    ("certificates.certificate", "Copy kubernetes.pem"),
    ("certificates.key", "Copy kubernetes-key.pem, readable only by root"),
];
const INSTALL: Tasks = [
    ("install.hold-back", "Keep etcd from starting"),
    ("install.lists", "Update the package lists"),
    ("install.packages", "Install etcd-server, etcd-client"),
    ("install.release", "Allow etcd to start again"),
];
const CONFIGURE: Tasks = [
    ("configure.data-dir", "Create the data directory, for etcd only"),
    ("configure.key", "Let etcd read its key"),
    ("configure.settings", "Write /etc/default/etcd"),
    ("configure.etcdctl", "Set up etcdctl"),
];

/// Sends the records of one node.
struct Node<'a> {
    model: &'a mut Model,
    number: usize,
}

impl Node<'_> {
    fn send(&mut self, mut event: Value) {
        event["node"] = format!("icc-etcd-{}", self.number).into();
        if event["is"] == "planned" {
            (event["commands"], event["settings"]) = (json!({"packages": COMMAND}), 17.into());
        }
        let ms = self.model.run.ms.max(9000) + 1;
        let line = json!({"ms": ms, "event": event}).to_string();
        update(self.model, Msg::Run(serde_json::from_str(&line).expect("a record")));
    }

    /// Finishes `done` tasks, and starts the next one.
    fn begin(&mut self, step: &str, tasks: Tasks, done: usize) {
        let plans = tasks.map(
            |(id, title)| json!({"id": id, "title": title, "holds": "false", "change": SCRIPT}),
        );
        self.send(json!({"is": "step_started", "step": step}));
        self.send(json!({"is": "planned", "step": step, "tasks": plans}));

        for (index, (task, _)) in tasks.iter().enumerate().take(done + 1) {
            self.send(json!({"is": "task_started", "task": task}));
            if index < done {
                let outcome = json!({"kind": "changed"});
                self.send(
                    json!({"is": "task_ended", "task": task, "outcome": outcome, "took_ms": 75}),
                );
            }
        }
    }

    fn finish(&mut self, step: &str, tasks: Tasks, took_ms: u64) {
        self.begin(step, tasks, tasks.len());
        self.send(json!({"is": "step_ended", "step": step, "outcome": "done", "took_ms": took_ms}));
    }

    fn install(&mut self, percent: u8, doing: &str) {
        let task = "install.packages";
        let lines = [
            "Preparing to unpack .../etcd-server_3.4.23-4+b4_amd64.deb ...",
            "Unpacking etcd-server (3.4.23-4+b4) ...",
            "Failed to preset unit, unit /etc/systemd/system/etcd.service is masked.",
        ];
        self.begin("install", INSTALL, 2);
        self.send(json!({"is": "progress", "task": task, "percent": percent, "doing": doing}));
        self.send(json!({"is": "output", "task": task, "lines": lines}));
    }
}

fn before_install(total: usize) -> Model {
    let mut model = model_at(&with_members(HEALTHY, total), 940);
    for number in 1..=total {
        Node { model: &mut model, number }.finish("certificates", CERTIFICATES, 300);
    }
    model
}

/// Two nodes have etcd, unless there is only one. The first that still installs it is selected.
fn installing(total: usize) -> Model {
    let mut model = before_install(total);
    for number in 1..=total {
        let mut node = Node { model: &mut model, number };
        match number {
            1 if total > 1 => {
                node.finish("install", INSTALL, 7100);
                node.finish("configure", CONFIGURE, 300);
            }
            2 => {
                node.finish("install", INSTALL, 7900);
                node.begin("configure", CONFIGURE, 2);
            }
            1 | 3 => node.install(78, "Unpacking etcd-server (amd64)"),
            4 => node.install(61, "Unpacking etcd-client (amd64)"),
            _ => node.install(34, "Retrieving file 2 of 2"),
        }
    }
    model.node = 2.min(total - 1);
    model
}

#[test]
fn the_page_has_its_designed_layout_and_colors() {
    let frame = frame(&mut installing(5), DESIGNED_SIZE);
    let screen = text(&frame);
    assert_snapshot!("setup-120x36", screen);

    for (words, color, modifier) in [
        ("Installing etcd.", Color::Reset, Modifier::BOLD),
        ("Two of five", Color::Reset, Modifier::empty()),
        ("198.18.30.32", Color::Reset, Modifier::DIM),
        ("✓ 17 settings", Color::Green, Modifier::empty()),
        ("in /etc/etcd", Color::Reset, Modifier::DIM),
        ("unpacking etcd-server", Color::Cyan, Modifier::empty()),
        ("Keep etcd", Color::Reset, Modifier::DIM),
        (COMMAND, Color::Cyan, Modifier::empty()),
        ("0 of 5 up", Color::Reset, Modifier::DIM),
        ("The package would", Color::Reset, Modifier::DIM),
    ] {
        let (before, _) = screen.split_once(words).expect(words);
        let cell = &frame.content[before.chars().filter(|c| *c != '\n').count()];
        assert_eq!((cell.fg, cell.modifier), (color, modifier), "{words}");
    }
}

#[test]
fn a_node_has_one_row_in_a_small_window_and_up_to_three_where_they_fit() {
    for total in [1, 3, 5, 7] {
        let mut model = installing(total);
        save_pictures(&format!("setup-{total}"), &model);

        let in_between = (DESIGNED_SIZE, if total == 7 { 2 } else { 3 });
        for (size, rows) in SIZES.into_iter().zip([1, 3, 3]).chain([in_between]) {
            let screen = text(&frame(&mut model, size));
            let lines: Vec<_> = screen.lines().skip(6).collect();
            for index in 0..total {
                let (first, next) = (lines[index * rows], lines[index * rows + 1]);
                let name = format!("icc-etcd-{}", index + 1);
                assert!(first.contains(&name) && first.contains("✓ 3 files"), "{screen}");
                assert_eq!(
                    next.contains(&format!("198.18.30.{}", index + 32)),
                    rows > 1,
                    "{screen}"
                );
            }
            for part in [COMMAND, "Unpacking etcd-server", "78%", "╭ Start "] {
                assert_eq!(screen.matches(part).count(), 1, "{part}\n{screen}");
            }
        }
    }
}

#[test]
fn an_installation_has_a_bar_only_while_it_reports_its_progress() {
    let mut model = before_install(1);
    Node { model: &mut model, number: 1 }.begin("install", INSTALL, 2);
    assert!(!ui_text(&model).contains(['━', '%']), "{}", ui_text(&model));

    for (percent, has_bar) in [(0, false), (40, true), (100, false)] {
        Node { model: &mut model, number: 1 }.install(percent, "Running dpkg");
        assert_eq!(ui_text(&model).contains(['━', '%']), has_bar, "{}", ui_text(&model));
    }
}

#[test]
fn promise_1_the_page_shows_the_command_to_type_and_x_the_exact_script() {
    let mut model = installing(5);
    let page = text(&frame(&mut model, DESIGNED_SIZE));
    assert!(page.contains(&format!("$ {COMMAND}")) && !page.contains("patiently"), "{page}");

    key(&mut model, KeyCode::Char('x'));
    let scripts = text(&frame(&mut model, (120, 60)));
    let (_, of_task) = scripts.split_once("install.packages").expect("the task");
    assert!(of_task.lines().nth(4).is_some_and(|line| line.contains(SCRIPT)), "{scripts}");
}

#[test]
fn the_keys_that_only_the_help_lists_work() {
    let after = |code| {
        let mut model = installing(3);
        model.capabilities.shell = true;
        key(&mut model, code);
        model
    };
    assert_eq!(after(KeyCode::Enter).overlay, Some(Overlay::Log));
    assert_eq!(after(KeyCode::Char('g')).page, PageId::Guided);
    assert!(ui_text(&after(KeyCode::Char('p'))).contains("p continue  "));
    assert!(!after(KeyCode::Char('m')).dialogs.is_empty());
    assert!(after(KeyCode::Up).accepts(Command::Shell));

    let help = ui_text(&after(KeyCode::Char('?')));
    for label in ["step by step", "pause before", "a shell on", "a bookmark"] {
        assert!(help.contains(label), "{label}\n{help}");
    }
}

#[test]
fn an_older_log_shows_its_commands_and_nothing_red_or_yellow() {
    let mut model = Model::default();
    let mut shown = String::new();
    for line in OLD_SETUP.lines() {
        let record: Record = serde_json::from_str(line).expect("a record");
        update(&mut model, Msg::Run(Box::new(record)));
        if model.page == PageId::Run && !line.contains(r#""is":"probed""#) {
            let frame = frame(&mut model, DESIGNED_SIZE);
            let is_alarming =
                frame.content.iter().any(|cell| matches!(cell.fg, Color::Red | Color::Yellow));
            assert!(!is_alarming, "{}", text(&frame));
            shown += &text(&frame);
        }
    }

    for part in [COMMAND, "$ systemctl mask etcd", "unpacking etcd-server", "✓ written"] {
        assert!(shown.contains(part), "{part}");
    }
    assert!(!shown.contains("patiently"));
}

#[test]
fn x_opens_at_the_running_task_and_scrolls_back_from_there() {
    let mut model = installing(3);
    key(&mut model, KeyCode::Char('x'));
    let opened = ui_text(&model);
    assert!(opened.contains("install.packages") && !opened.contains("certificates.ca"), "{opened}");

    for _ in 0..3 {
        key(&mut model, KeyCode::PageUp);
    }
    assert!(ui_text(&model).contains("certificates.directory"), "{}", ui_text(&model));
}

#[test]
fn a_task_that_nobody_types_shows_no_command() {
    for (task, has_command) in
        [("start.started", true), ("start.ready", false), ("start.joined", false)]
    {
        let mut model = before_install(1);
        let mut node = Node { model: &mut model, number: 1 };
        let plan = json!({"id": task, "title": "A", "holds": "", "change": "systemctl start etcd"});
        node.send(json!({"is": "step_started", "step": "start"}));
        node.send(json!({"is": "planned", "step": "start", "tasks": [plan]}));
        node.send(json!({"is": "task_started", "task": task}));
        assert_eq!(ui_text(&model).contains("$ systemctl"), has_command, "{task}");
    }
}

#[test]
fn a_finished_task_keeps_its_place_when_a_new_plan_drops_it() {
    let mut model = installing(1);
    let plans = [INSTALL[0], INSTALL[2], INSTALL[3]]
        .map(|(id, title)| json!({"id": id, "title": title, "holds": "", "change": ""}));
    Node { model: &mut model, number: 1 }
        .send(json!({"is": "planned", "step": "install", "tasks": plans}));

    let screen = text(&frame(&mut model, DESIGNED_SIZE));
    assert!(INSTALL.map(|(_, title)| screen.find(title).expect(title)).is_sorted(), "{screen}");
}

#[test]
fn the_nodes_panel_names_a_step_only_if_it_lists_no_other() {
    for (size, lists_all) in [(DESIGNED_SIZE, false), ((200, 60), true)] {
        let screen = text(&frame(&mut installing(5), size));
        assert_eq!(screen.contains("Copy ca.pem"), lists_all, "{screen}");
        assert_eq!(screen.contains("icc-etcd-3 · Install"), !lists_all, "{screen}");
    }
}
