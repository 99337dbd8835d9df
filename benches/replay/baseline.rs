//! Compares how fast this build and an older one read logs in format 1, which this build converts.

use std::{
    fs,
    path::{Path, PathBuf},
    time::Instant,
};

use super::{
    Result,
    history::{self, LOG},
    median,
    process::{TIMEOUT_FACTOR, WINDOW, ms, quorate},
    session::{FRAME_END, Session, isolation},
    table::Row,
};

const ROUNDS: usize = 5;
/// For a measurement that takes a minute, and so varies little.
const LONG_ROUNDS: usize = 1;
/// No slower than the older build, with a tenth for noise.
const MAX_RATIO: f64 = 1.1;
/// A seek continues from a checkpoint, so these end at different distances from one.
const LONG_LOG_LINES: [usize; 4] = [8500, 9500, 10_500, 11_500];
const END: &str = "\u{1b}[F";
const HOME: &str = "\u{1b}[H";

/// The cluster of [`LOG`]. Its certificates are missing, so the wizard asks no member.
const CLUSTER_FILE: &str = include_str!("../../tests/fixtures/0.9/operator/cluster.toml");

pub(super) fn measure(older: &Path, work_dir: &Path) -> Result<Vec<Row>> {
    let builds = [quorate(), older.to_owned()];
    let state = tempfile::tempdir_in(work_dir)?;
    let state = state.path();
    history::write_logs(state)?;
    let mut rows = Vec::new();

    eprintln!("the wizard, against the older build");
    remember_cluster(state, CLUSTER_FILE)?;
    let labels =
        ["a thousand older logs: first frame", "a thousand older logs: the cluster's state"];
    rows.extend(compare(labels, ROUNDS, &builds, |program| start_wizard(program, state)));

    // In a lab, the wizard reads all runs, to find an unfinished exam.
    remember_cluster(state, &format!("disposable = true\n{CLUSTER_FILE}"))?;
    let labels = ["a thousand older logs: the lab's state"];
    rows.extend(compare(labels, LONG_ROUNDS, &builds, |program| [start_wizard(program, state)[1]]));

    eprintln!("a replay, against the older build");
    let logs = LONG_LOG_LINES.map(|lines| write_long_log(state, lines));
    let logs = logs.into_iter().collect::<Result<Vec<_>>>()?;
    let labels = ["four long older logs: reading them to the end", "four long older logs: seeking"];
    rows.extend(compare(labels, ROUNDS, &builds, |program| {
        let times = logs.iter().map(|log| replay(program, log));
        times.fold([0.0; 2], |sums, times| [sums[0] + times[0], sums[1] + times[1]])
    }));
    Ok(rows)
}

/// The builds take turns. Each of the times that `measure` returns becomes the median of its ratios.
fn compare<const N: usize>(
    labels: [&str; N],
    rounds: usize,
    builds: &[PathBuf; 2],
    measure: impl Fn(&Path) -> [f64; N],
) -> Vec<Row> {
    let rounds: Vec<_> =
        (0..rounds).map(|_| builds.each_ref().map(|build| measure(build))).collect();
    let row = |(index, label)| {
        let ratios = rounds.iter().map(|[this, older]: &[[f64; N]; 2]| this[index] / older[index]);
        let time = median(rounds.iter().map(|[this, _]| this[index]).collect());
        Row(
            format!("{label}, {time:.0} ms"),
            median(ratios.collect()),
            MAX_RATIO,
            "× the older build",
        )
    };
    labels.into_iter().enumerate().map(row).collect()
}

fn remember_cluster(state: &Path, text: &str) -> Result<()> {
    let file = state.join("db/cluster.toml");
    fs::create_dir_all(state.join("db"))?;
    fs::write(
        &file,
        text.replace("/var/lib/quorate-sample/", "").replace("198.18.41.", "127.0.0."),
    )?;
    fs::create_dir_all(state.join("clusters"))?;
    Ok(fs::write(state.join("clusters/db"), file.as_os_str().as_encoded_bytes())?)
}

/// The milliseconds until the first frame, and until the Welcome page has the cluster's state.
fn start_wizard(program: &Path, state: &Path) -> [f64; 2] {
    let started_at = Instant::now();
    let mut session = Session::start_with_env(program, &[], WINDOW, &isolation::variables(state));
    session.wait_for_raw(FRAME_END, 1);
    let first_frame = ms(session.last_read - started_at);
    session.wait_longer("3 of 3 up", TIMEOUT_FACTOR);
    [first_frame, ms(session.last_read - started_at)]
}

/// One run, which repeats the events of [`LOG`] before its verdict.
fn write_long_log(dir: &Path, lines: usize) -> Result<PathBuf> {
    let events: Vec<_> = LOG.lines().filter_map(|line| Some(line.split_once(',')?.1)).collect();
    let [start, body @ .., end] = &events[..] else { return Err("an empty log".into()) };
    // The first pass is cut short, so that the last one is complete.
    let repeated = body.iter().cycle().skip(body.len() - lines % body.len()).take(lines);
    let all = [start].into_iter().chain(repeated).chain([end]).enumerate();
    let text: String =
        all.map(|(index, event)| format!("{{\"ms\":{},{event}\n", index * 5)).collect();

    let file = dir.join(format!("{lines}.ndjson"));
    fs::write(&file, text)?;
    Ok(file)
}

/// The milliseconds until the end of the log is shown, and for a later jump there from its start.
fn replay(program: &Path, log: &Path) -> [f64; 2] {
    let started_at = Instant::now();
    let mut session = Session::start(program, &["replay", &log.to_string_lossy()], WINDOW);
    session.wait_for_raw(FRAME_END, 1);
    session.press(" ");
    let mut jump = |key, page| {
        session.press(key);
        session.wait_longer(page, TIMEOUT_FACTOR);
        session.last_read
    };

    let read_at = jump(END, "Your cluster is up.");
    let rewound_at = jump(HOME, "▸ Preflight");
    let sought_at = jump(END, "Your cluster is up.");
    [ms(read_at - started_at), ms(sought_at - rewound_at)]
}
