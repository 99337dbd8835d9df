//! A generated lab with a recorded shell. `benches/commands.rs` measures exports with it too.

use serde_json::{Value, json};

/// It is in format 1, so that 0.9.0 can export it too.
const LOG: &str = include_str!("../fixtures/0.9/lab/state/runs/practice/20270107T211626Z.ndjson");
/// Soon after the student of [`LOG`] has opened the first shell.
const SHELL_MS: u64 = 66_000;
const POLL_MS: usize = 2050;
const SHELL_ROWS: usize = 12;
const PROMPT: &str = "root@icc-etcd-1:~# ";
const COMMANDS: [&str; 3] =
    ["ls -l /etc/etcd", "nano /etc/default/etcd", "journalctl -u etcd -n 5"];

/// The log of a student who types four keys a second for `seconds`, and pauses after each command.
pub(crate) fn log(seconds: u64) -> String {
    let mut events = Vec::new();
    let mut rows = Vec::new();
    let mut ms = SHELL_MS;
    let end_ms = SHELL_MS + seconds * 1000;
    let mut commands = COMMANDS.iter().cycle();
    while let Some(command) = commands.next().filter(|_| ms < end_ms) {
        for typed in 0..=command.len() {
            let line = [format!("{PROMPT}{}", &command[..typed])];
            events.push((ms, screen(&[&rows[..], &line].concat(), false)));
            ms += 110 + 70 * (typed as u64 % 5);
        }
        rows.push(format!("{PROMPT}{command}"));

        if command.starts_with("nano") {
            // Deleting leaves cells that have to be cleared.
            for text in ["ETCD_NAM", "ETCD_NAME", "ETCD_NAME=x", "ETCD_NAME=", "ETCD"] {
                let editor = ["GNU nano", text, "", "^O Write Out", "^X Exit"].map(str::to_owned);
                events.push((ms, screen(&editor, true)));
                ms += 170;
            }
        } else {
            rows.extend((0..5).map(|line| format!("line {line} of the output at {ms} ms")));
        }
        events.push((ms, screen(&rows, false)));
        ms += 1500;
    }

    let poll = json!({"event": {"is": "watched", "node": "icc-etcd-1", "step": "certificates"}});
    events.extend((SHELL_MS..ms).step_by(POLL_MS).map(|ms| (ms, poll.clone())));
    events.sort_by_key(|(ms, _)| *ms);

    let before = LOG.lines().position(|line| line.contains(r#""by_hand":true"#)).expect("a shell");
    let start = LOG.lines().take(before + 1).map(|line| format!("{line}\n"));
    // A reader looks for the time at the start of the line.
    let line = |(ms, event): (u64, Value)| format!("{{\"ms\":{ms},{}\n", &event.to_string()[1..]);
    start.chain(events.into_iter().map(line)).collect()
}

fn screen(rows: &[String], is_full_screen: bool) -> Value {
    json!({
        "event": {"is": "unknown"},
        "detail": {
            "is": "shell_screen",
            "node": "icc-etcd-1",
            "rows": &rows[rows.len().saturating_sub(SHELL_ROWS)..],
            "purpose": {"kind": "step", "step": "certificates"},
            "is_full_screen": is_full_screen,
        },
    })
}
