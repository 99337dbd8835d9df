//! *Show the commands*.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    process::Command,
};

use crossterm::event::KeyCode;
use proptest::{
    prelude::{Strategy, prop},
    strategy::ValueTree,
    test_runner::TestRunner,
};
use quorate::{
    logic::{
        findings::{Diagnosis, Wording},
        script::quote,
    },
    ui::screen::frame::CopiedTo,
    ui::screen::{
        Effect, Exit, Job, Model, Msg, PageId,
        cluster::pages::commands::Commands,
        exit_summary, update,
        wizard::{WizardJob, WizardResult, pages::import::job::ImportReport},
    },
};
use ratatui::buffer::Cell;

use super::edits::type_text;
use crate::{
    HEALTHY, assert_shows, draw, enter, key,
    lab::by_hand::member,
    letter, model_at,
    shared::{command_rows::selected_step, sweep::sweep},
    snapshot,
    wizard::import,
};

/// The placeholders that stand for whole commands.
const COMMANDS: [&str; 6] = ["command", "commands", "compact", "defragment", "disarm", "stop"];

fn full_database() -> Diagnosis {
    let values = [
        ("subject", "icc-etcd-1"),
        ("command", "the same in one line"),
        (
            "compact",
            "export ETCDCTL_ENDPOINTS=https://192.0.2.1:2379 ETCDCTL_CACERT=/etc/etcd/ca.pem; \
             etcdctl compact --physical 4211 --command-timeout 1h",
        ),
        ("defragment", "etcdctl defrag --cluster --command-timeout 1h"),
        ("disarm", "etcdctl alarm disarm"),
    ];
    let values = values.map(|(name, value)| (name.to_owned(), value.to_owned()));
    Diagnosis::new("repair-first/full", None, values.into(), Wording::Report)
}

pub(crate) fn page() -> Model {
    let mut model = model_at(HEALTHY, u64::MAX);
    model.pages.cluster.commands = Commands::new(full_database(), PageId::Cluster);
    model.page = PageId::Commands;
    model
}

#[test]
fn c_copies_the_selected_step_and_the_mouse_belongs_to_the_terminal() {
    snapshot("commands", page());
    let mut model = page();
    assert!(!model.takes_mouse());

    key(&mut model, KeyCode::Down);
    let copies = |effect: &Effect| matches!(effect, Effect::Copy(text) if text == "etcdctl defrag --cluster --command-timeout 1h");
    assert!(letter(&mut model, 'c').iter().any(copies));
    assert!(!crate::ui_text(&model).contains("Copied"));
    for (place, notice) in [
        (CopiedTo::Clipboard, "Copied to the clipboard."),
        (
            CopiedTo::TerminalOnly { missing_package: None },
            "The clipboard may still have its old text.",
        ),
        (
            CopiedTo::TerminalOnly { missing_package: Some("wl-clipboard") },
            "Install wl-clipboard, or use the mouse.",
        ),
    ] {
        quorate::ui::screen::update(&mut model, quorate::ui::screen::Msg::Copied(place));
        assert_shows(&model, notice);
    }

    assert!(matches!(enter(&mut page())[..], [Effect::Exit(Exit::Check), ..]));
    key(&mut model, KeyCode::Esc);
    assert!(model.page == PageId::Cluster && model.takes_mouse());
}

#[test]
fn an_import_shows_the_repair_leaves_it_in_the_terminal_and_tries_again() {
    let mut model = import::asking();
    type_text(&mut model, "n1\nprod\n");
    let report = ImportReport::NeedsRepair(full_database().into());
    update(&mut model, Msg::Done(WizardResult::Import(report).into()));

    assert_shows(&model, "On icc-etcd-1, as root");
    assert!(exit_summary::commands(&model).contains(&"      etcdctl alarm disarm".to_owned()));
    assert!(
        enter(&mut model)
            .iter()
            .any(|effect| matches!(effect, Effect::Job(Job::Wizard(WizardJob::Import(_)))))
    );
}

/// The key of each entry and variant that has steps, with the placeholders that it may use.
fn remedies() -> BTreeMap<String, BTreeSet<String>> {
    let mut remedies = BTreeMap::new();
    for file in fs::read_dir("assets/findings").expect("the catalog") {
        let text = fs::read_to_string(file.expect("a file").path()).expect("text");
        let table: toml::Table = text.parse().expect("TOML");
        for entry in table["finding"].as_array().expect("entries") {
            let id = entry["id"].as_str().expect("an ID");
            let text = entry.to_string();
            let names = text.split('{').filter_map(|rest| Some(rest.split_once('}')?.0.to_owned()));
            let variants =
                entry.get("variants").and_then(toml::Value::as_table).into_iter().flatten();
            let variants = variants.map(|(name, variant)| (format!("{id}/{name}"), variant));
            let own =
                entry.get("report").into_iter().chain([entry]).map(|part| (id.to_owned(), part));
            for (key, _) in own.chain(variants).filter(|(_, part)| part.get("steps").is_some()) {
                remedies.insert(key, names.clone().collect());
            }
        }
    }
    remedies
}

/// A path or a list of URLs, quoted. It may be wider than the window.
fn word() -> impl Strategy<Value = String> {
    r#"/[a-z/=:,.]{1,150}|/[a-zé ,;&'"$#(\\]{1,70}"#.prop_map(|text| quote(&text).to_string())
}

fn command_line() -> impl Strategy<Value = String> {
    let argument = ("|--flag |--flag=", word()).prop_map(|(flag, word)| flag + &word);
    let command = (prop::collection::vec(argument, 1..3), "; | && ")
        .prop_map(|(arguments, end)| format!("etcdctl {}{end}", arguments.join(" ")));
    prop::collection::vec(command, 1..3).prop_map(|commands| commands.concat() + "etcdctl end")
}

/// What `sh` passes to each program. None of them runs, and nothing is redirected.
fn words_by_sh(commands: &str) -> String {
    let preamble = r#"PATH=/nonexistent
        words() { printf '[%s]' "$@"; printf '\n'; }
        for program in apt-mark chattr chmod chown dpkg echo etcdctl findmnt ip journalctl kill ls \
            mount mv restorecon sysctl systemctl timedatectl; do alias "$program=words $program"; done
    "#;
    let script = tempfile::NamedTempFile::new().expect("a file");
    fs::write(&script, format!("{preamble}{}", commands.replace('>', "_"))).expect("a file");
    let output = Command::new("sh").arg(script.path()).output().expect("sh");
    assert!(output.stderr.is_empty() && !output.stdout.is_empty(), "{commands}\n{output:?}");
    String::from_utf8(output.stdout).expect("text")
}

#[test]
fn sh_reads_the_same_words_from_the_screen_as_from_each_remedy() {
    let remedies = remedies();
    assert!(remedies.len() > 30, "{remedies:?}");
    let mut runner = TestRunner::deterministic();
    let (words, command_lines) = (word().boxed(), command_line().boxed());
    let mut model = page();

    for (name, placeholders) in remedies {
        let (mut originals, mut copies) = (Vec::new(), Vec::new());
        for width in sweep(60..=160) {
            let values = placeholders.iter().map(|placeholder| {
                let kind =
                    if COMMANDS.contains(&placeholder.as_str()) { &command_lines } else { &words };
                (placeholder.clone(), kind.new_tree(&mut runner).expect("a value").current())
            });
            let fault = Diagnosis::new(&name, Some(&member(1)), values.collect(), Wording::Report);
            model.pages.cluster.commands = Commands::new(fault.clone(), PageId::Import);
            model.scroll = Model::default().cx.scroll;

            for step in fault.manual_steps() {
                let screen = draw(&model, width, 50);
                let rows = screen.backend().buffer().content.chunks(width.into());
                let rows: Vec<String> =
                    rows.map(|row| row.iter().map(Cell::symbol).collect()).collect();
                copies.push(selected_step(&rows.join("\n")).1);
                originals.push(step.commands);
                key(&mut model, KeyCode::Down);
            }
        }
        assert!(!originals.is_empty(), "{name}");
        assert_eq!(words_by_sh(&copies.join("\n")), words_by_sh(&originals.join("\n")), "{name}");
    }
}
