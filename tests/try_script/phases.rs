//! What the scripts print while they work.

use std::{fs, path::Path};

use crate::{
    computer::{BUILDING_CARGO, Computer, StandIn, engine},
    shared::session::Session,
};

/// A clock on which only `sleep` lets time pass, and at once.
const CLOCK: [StandIn<'_>; 3] = [
    ("date", "cat ~/clock 2>/dev/null || echo 0"),
    ("sleep", "echo $(($(date) + $1)) >~/clock.new && mv ~/clock.new ~/clock"),
    ("let_pass", "end=$(($(date) + $1)); until [ $(date) -ge $end ]; do /bin/sleep 0.02; done"),
];

/// Debian, where a package is missing, and both apt and cargo print many lines. `then` runs at the
/// end of the build.
fn talkative_computer(stand_ins: &[StandIn<'_>], then: &str) -> Computer {
    let cargo = format!("{}\nflood Compiling >&2\n{then}", BUILDING_CARGO.1);
    let talkative = [
        ("flood", r#"n=0; while [ $((n += 1)) -le 300 ]; do echo "$1 $n"; done"#),
        ("apt-get", "flood Unpacking; flood Warning >&2; rm -f ~/missing"),
        ("sudo", r#"[ "$1" = -n ] || exec "$@""#),
        ("cargo", &cargo),
    ];
    let computer = Computer::debian(&[&CLOCK[..], &talkative, stand_ins].concat());
    computer.write("missing", "uidmap\n");
    computer
}

const TRY: &str = "scripts/try --without-root";

fn logs(computer: &Computer) -> Vec<String> {
    let paths = fs::read_dir(computer.path("")).unwrap().map(|entry| entry.unwrap().path());
    let paths = paths.map(|path| path.to_str().unwrap().to_owned());
    paths.filter(|path| path.contains("/quorate-log.")).collect()
}

#[test]
fn each_phase_has_one_line_with_its_time_and_leaves_no_log() {
    let computer = talkative_computer(&[("date", "echo 0"), ("sleep", "/bin/sleep 0.1")], "");
    let output = computer.output_of(TRY);

    let lines: Vec<_> = output.lines().take_while(|line| !line.is_empty()).collect();
    let phases =
        ["Checked this computer in 0 s", "Installed uidmap in 0 s", "Built quorate in 0 s"];
    assert_eq!(lines, phases, "{output}");
    assert!(output.lines().count() < 20 && logs(&computer).is_empty(), "{output}");
}

#[test]
fn a_phase_that_ends_while_its_progress_is_read_prints_no_error() {
    let late_tail = r#"if [ "$1" = -c ]; then
            : >~/reading
            while [ -e "$3" ]; do /bin/sleep 0.02; done
        fi
        exec /usr/bin/tail "$@""#;
    let ends_meanwhile = "until [ -e ~/reading ]; do /bin/sleep 0.02; done";
    let computer = talkative_computer(&[("tail", late_tail)], ends_meanwhile);
    let output = computer.output_of("scripts/try demo");

    assert!(output.contains("Built quorate in ") && !output.contains("quorate-log"), "{output}");
}

#[test]
fn a_failure_prints_the_end_of_its_log_and_keeps_the_exit_code() {
    let error = r"printf 'Building [=> ]\r\033[31merror\033[0m: no linker\n' >&2; exit 101";
    let computer = talkative_computer(&[], error);
    let (code, errors) = computer.run(TRY);

    assert!(code == 101 && errors.starts_with("Building quorate failed after"), "{errors}");
    assert!(errors.ends_with("Compiling 300\nerror: no linker\n"), "{errors}");
    let [log] = &logs(&computer)[..] else { panic!("{errors}") };
    assert!(errors.contains(log) && errors.lines().count() < 40, "{errors}");
    assert!(fs::read_to_string(log).unwrap().starts_with("Compiling 1\n"));
}

#[test]
fn without_a_terminal_no_minute_is_silent() {
    let output = talkative_computer(&[], "let_pass 150").output_of("scripts/try demo");

    let seconds = |line: &str| {
        let (time, _) = line.split_once(" s").unwrap();
        let numbers = time.split(' ').filter_map(|word| word.parse::<u32>().ok());
        numbers.fold(0, |minutes, seconds| minutes * 60 + seconds)
    };
    let of_build = output.lines().filter(|line| line.starts_with("Buil"));
    let times: Vec<_> = [0].into_iter().chain(of_build.map(seconds)).collect();
    assert!(times.last() >= Some(&150), "{output}");
    assert!(times.windows(2).all(|pair| pair[1] - pair[0] < 60), "{output}");
    assert!(times.len() < 4 + *times.last().unwrap() as usize / 40, "{output}");
    assert!(!output.contains(['\r', '\u{1b}']), "{output:?}");
}

fn in_terminal(computer: &Computer) -> Session {
    let (home, bin) = (computer.path(""), computer.path("bin"));
    let (home, bin) = (home.display(), bin.display());
    let script = format!(
        "cd '{home}/my clone' && exec env -i TERM=xterm HOME='{home}' TMPDIR='{home}' PATH='{bin}' {TRY}"
    );
    Session::start(Path::new("sh"), &["-c", &script], (60, 24))
}

#[test]
fn a_terminal_shows_live_progress_in_one_row_which_then_disappears() {
    let bar = format!("Building [==> ] 7/9: {}", "ratatui, ".repeat(9));
    let wait = "until [ -e ~/seen ]; do /bin/sleep 0.02; done";
    let computer = talkative_computer(&[], &format!("printf '  {bar}\\r' >&2; {wait}"));
    let mut session = in_terminal(&computer);
    session.wait_for("Building [==> ] 7/9");
    computer.write("seen", "");

    assert_eq!(session.wait_for_exit().0, 0);
    let text = session.text();
    assert!(text.contains("\nBuilt quorate in ") && !text.contains("ratatui"), "{text}");
}

#[test]
fn a_prompt_of_sudo_stays_visible() {
    let sudo = r#"[ "$1" != -n ] || exit 0
        exec 5<>/dev/tty
        stty -echo <&5 && let_pass 2
        printf 'Password: ' >&5 && let_pass 3 && printf '(waiting)' >&5
        read -r _ <&5 && stty echo <&5 && exec "$@""#;
    let computer = talkative_computer(&[("sudo", sudo)], "");
    let mut session = in_terminal(&computer);
    session.wait_for("(waiting)");
    assert!(session.text().contains("Password: (waiting)"), "{}", session.text());

    session.press("secret\r");
    assert_eq!(session.wait_for_exit().0, 0);
}

#[test]
fn the_container_waits_for_a_whole_yes() {
    let computer = Computer::new("Darwin", &[("docker", &engine("Server:"))]);
    for (answer, code) in [("no\r", 3), ("yes\r", 0)] {
        let mut session = in_terminal(&computer);
        session.wait_for("Continue?");
        session.press("y\r");
        session.wait_for("Type yes to continue");
        session.press(answer);
        assert_eq!(session.wait_for_exit().0, code);
    }
}

#[test]
fn ctrl_c_ends_a_phase_and_leaves_no_log() {
    let computer = talkative_computer(&[], "exec /bin/sleep 600");
    let mut session = in_terminal(&computer);
    session.wait_for("Compiling 300");
    session.press("\u{3}");

    assert_eq!(session.wait_for_exit().0, 130);
    assert!(logs(&computer).is_empty() && !session.text().contains("failed"), "{}", session.text());
}
