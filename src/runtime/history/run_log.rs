//! Writes the run log: every event of a run, as one JSON object per line.
//!
//! Every run is logged, so replays, exports and reports need no explicit recording. Events contain
//! no secrets, so neither does the log. A log can have several runs, one after the other.

use std::{
    fs::{self, File, OpenOptions},
    io::{self, BufWriter, Write},
    os::unix::fs::OpenOptionsExt,
    path::{Path, PathBuf},
    time::Instant,
};

use super::paths::runs_dir;
use crate::{
    cluster::ClusterName,
    logic::record::{Event, Record},
};

/// Beyond this size, output is left out. A long run takes less than 10 MB, but a recorded shell
/// can log ten screens a second.
const OUTPUT_LIMIT_BYTES: u64 = 80_000_000;
/// Logged once, on reaching the limit.
const TRUNCATION_NOTICE: &str =
    "This log has reached 80 MB: from here on, it leaves out the output of nodes and shells.";

/// A run log that is being written.
pub struct RunLog {
    out: BufWriter<File>,
    path: PathBuf,
    /// Bytes written so far.
    bytes: u64,
    /// The first run's start: when it was written, and its `at`.
    origin: Option<(Instant, String)>,
    /// The start of the current run, on the log's clock.
    offset_ms: u64,
    /// The time of the last event, on the log's clock.
    last_ms: u64,
    /// Written right after the first record.
    preface: Vec<Event>,
}

impl RunLog {
    fn new(file: File, path: PathBuf) -> Self {
        Self {
            out: BufWriter::new(file),
            path,
            bytes: 0,
            origin: None,
            offset_ms: 0,
            last_ms: 0,
            preface: Vec::new(),
        }
    }

    /// Creates the log for a run on `cluster`. `started_at` is RFC 3339 in UTC.
    ///
    /// # Errors
    /// If the state directory cannot be written.
    pub fn create(cluster: &ClusterName, started_at: &str) -> io::Result<Self> {
        let dir = runs_dir(cluster)?;
        fs::create_dir_all(&dir)?;
        let stem: String = started_at.chars().filter(|c| !matches!(c, '-' | ':')).collect();
        // Two runs may begin in the same second.
        for nth in 1..100 {
            let number = if nth == 1 { String::new() } else { format!("-{nth}") };
            let path = dir.join(format!("{stem}{number}.ndjson"));
            match OpenOptions::new().write(true).create_new(true).mode(0o600).open(&path) {
                Ok(file) => return Ok(Self::new(file, path)),
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                Err(error) => return Err(error),
            }
        }
        Err(io::Error::other(format!(
            "{} already has too many logs from this second",
            dir.display()
        )))
    }

    /// Adds what has happened before the run. Each event gets a millisecond of its own, at which a
    /// replay can stop.
    #[must_use]
    pub fn with_preface(self, preface: Vec<Event>) -> Self {
        Self { preface, ..self }
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Appends and flushes an event, so that a killed process leaves a log that is intact up to its
    /// last line.
    ///
    /// # Errors
    /// If writing to the file fails.
    pub fn write(&mut self, event: &Record) -> io::Result<()> {
        let was_full = self.bytes >= OUTPUT_LIMIT_BYTES;
        if was_full && is_output(&event.event) {
            return Ok(());
        }

        let event = self.restamp(event.clone());
        self.append(&event)?;
        for event in std::mem::take(&mut self.preface) {
            self.append(&Record::new(self.last_ms, event).without_url_logins())?;
            self.last_ms += 1;
            self.offset_ms += 1;
        }

        if !was_full && self.bytes >= OUTPUT_LIMIT_BYTES {
            let mark = Record::new(event.ms, Event::Marked { text: TRUNCATION_NOTICE.to_owned() });
            self.append(&mark)?;
        }
        self.out.flush()
    }

    /// Moves an event from its run's clock to the log's.
    fn restamp(&mut self, Record { ms, mut event }: Record) -> Record {
        if let Event::RunStarted(started) = &mut event {
            if let Some((origin, at)) = &self.origin {
                let elapsed = u64::try_from(origin.elapsed().as_millis()).unwrap_or_default();
                // Readers tell a later run from a second log by its time.
                self.offset_ms = elapsed.max(self.last_ms + 1);
                started.at.clone_from(at);
            } else {
                self.origin = Some((Instant::now(), started.at.clone()));
            }
        }
        self.last_ms = self.offset_ms.saturating_add(ms);
        Record { ms: self.last_ms, event }
    }

    fn append(&mut self, record: &Record) -> io::Result<()> {
        let line = serde_json::to_string(record)?;
        self.out.write_all(line.as_bytes())?;
        self.out.write_all(b"\n")?;
        self.bytes += u64::try_from(line.len()).unwrap_or(u64::MAX).saturating_add(1);
        Ok(())
    }
}

/// Whether `event` only repeats what a node or a shell has printed. No report depends on that.
fn is_output(event: &Event) -> bool {
    match event {
        Event::Output { .. } | Event::Progress { .. } => true,
        // A screen without rows ends the recording, and lets a replay leave the shell.
        Event::ShellScreen(screen) => !screen.rows.is_empty(),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use itertools::Itertools;

    use super::*;
    use crate::{
        logic::{
            record::wizard::{EtcdAnswers, WizardAnswers, WizardPage},
            run_view::RunView,
        },
        runtime::history::run_log_reader::RunLogReader,
    };

    #[test]
    fn a_later_run_continues_the_log_and_replaces_the_state() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("run.ndjson");
        let mut log = RunLog::new(File::create(&path).unwrap(), path.clone());
        let setup = include_str!("../../../tests/fixtures/screens/healthy.ndjson");
        let repair = include_str!("../../../tests/fixtures/screens/first-repair.ndjson");
        for line in setup.lines().chain(repair.lines()) {
            log.write(&serde_json::from_str(line).unwrap()).unwrap();
        }
        let reader = RunLogReader::open(&path).unwrap();
        assert_eq!(reader.notes(), Vec::<String>::new());
        let events: Vec<_> = reader.events(0).map(Result::unwrap).collect();
        assert_eq!(events.len(), setup.lines().count() + repair.lines().count());
        let mut played = RunView::default();
        for (index, record) in events.iter().enumerate() {
            played.apply(record);
            if let Event::RunStarted(started) = &record.event {
                assert_eq!((&started.at, played.ended), (&reader.started().at, None));
            }
            if index % 9 == 0 && events.get(index + 1).is_none_or(|next| next.ms > record.ms) {
                assert!(reader.state_at(record.ms) == played, "at {}", record.ms);
            }
        }
        let ends = reader.chapters().iter().filter(|chapter| chapter.key == "end");
        assert_eq!(ends.count(), 2);
    }

    #[test]
    fn a_full_log_leaves_out_only_output_and_shell_screens() {
        let lab = include_str!("../../../assets/demo/run.ndjson");
        let lab: Vec<Record> =
            lab.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let kinds_logged_after = |bytes| {
            let file = tempfile::NamedTempFile::new().unwrap();
            let mut log = RunLog { bytes, ..RunLog::new(file.reopen().unwrap(), PathBuf::new()) };
            for record in &lab {
                log.write(record).unwrap();
            }
            let text = fs::read_to_string(&file).unwrap();
            assert_eq!(text.matches(TRUNCATION_NOTICE).count(), usize::from(bytes > 0));
            let lines = text.lines().filter(|line| !line.contains(TRUNCATION_NOTICE));
            lines.map(|line| line.split('"').nth(7).unwrap().to_owned()).counts()
        };

        let mut expected = kinds_logged_after(0);
        assert_eq!(expected.values().sum::<usize>(), lab.len());
        for kind in ["output", "progress"] {
            expected.remove(kind).unwrap();
        }
        // Only the end of the recording is left.
        assert!(expected.insert("shell_screen".to_owned(), 1) > Some(1));
        assert_eq!(kinds_logged_after(OUTPUT_LIMIT_BYTES - 1), expected);
    }

    #[test]
    fn each_page_of_a_preface_has_its_own_moment_and_chapter() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let etcd = serde_json::json!({
            "recommended_version": "3.6.18", "name": "db", "folder": "./db", "token": "db-2027",
            "data_dir": "/var/lib/etcd", "version": "package", "source": "", "backups": "daily",
        });
        let etcd: EtcdAnswers = serde_json::from_value(etcd).unwrap();
        let answers = |page| WizardAnswers { page, nodes: Vec::new(), etcd: etcd.clone() };
        let preface =
            [WizardPage::Nodes, WizardPage::Etcd].map(|page| Event::Wizard(answers(page)));
        let mut log =
            RunLog::new(file.reopen().unwrap(), file.path().into()).with_preface(preface.into());
        for line in include_str!("../../../tests/fixtures/screens/healthy.ndjson").lines() {
            log.write(&serde_json::from_str(line).unwrap()).unwrap();
        }
        let reader = RunLogReader::open(file.path()).unwrap();
        let pages = reader.chapters().iter().take(3).map(|chapter| {
            (chapter.key.as_str(), reader.state_at(chapter.ms).wizard.map(|answers| answers.page))
        });
        assert_eq!(
            pages.collect::<Vec<_>>(),
            [
                ("wizard-nodes", Some(WizardPage::Nodes)),
                ("wizard-etcd", Some(WizardPage::Etcd)),
                ("preflight", None)
            ]
        );
    }
}
