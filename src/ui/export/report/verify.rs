//! Verifies a report: that its IDs follow from its token, its token from its student, and that
//! nothing was edited. The verdict also says what cannot be checked.
//!
//! Reports get edited, printed and converted. So the parser reads only the rows it needs,
//! regardless of their position and formatting.

use std::{collections::BTreeMap, fmt};

use unicode_normalization::UnicodeNormalization;

use super::{cells::cells, checksums, format_start, statement::StatedWork};
use crate::{
    cluster::{Address, ClusterId, Identity, MemberId, MemberName, Token},
    logic::{record::RunStarted, student::Student},
};

/// A report cannot be parsed. Messages follow "failed to verify FILE: ".
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ParseError {
    /// A row is missing.
    #[error("no row that begins with {0:?}; is it a report from `quorate report`?")]
    Missing(&'static str),
    /// Two rows give different values for the same field.
    #[error("more than one {0}: {1} and {2}")]
    Conflict(&'static str, String, String),
    #[error("the row for {0}: {1}")]
    InvalidCell(String, String),
}

/// The result of [`verify`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The token found in the report.
    pub token: Token,
    /// The ID of the cluster as it was set up.
    pub cluster: ClusterId,
    /// The number of members checked.
    pub members: usize,
    /// One sentence for each ID that does not match.
    pub mismatches: Vec<String>,
    /// The student that the report names.
    pub student: Option<Student>,
    /// One sentence for each edit; `None` for a report from before checksums.
    pub edits: Option<Vec<String>>,
    /// The report is that of the recorded run, which comes with quorate.
    pub is_demo: bool,
    /// What the report says about the work.
    pub stated_work: StatedWork,
}

impl Verdict {
    /// Whether every check that could be made has passed.
    pub fn has_passed(&self) -> bool {
        self.failures().is_empty()
    }

    /// A clause for each check that has failed.
    pub fn failures(&self) -> Vec<String> {
        let mut failures = Vec::new();
        if self.is_demo {
            failures.push("the report of quorate's demo".to_owned());
        }
        if let Some(first) = self.mismatches.first() {
            failures.push(format!("the IDs do not match the token: {first}"));
        }
        if let Some(student) = self.student.as_ref().filter(|student| !student.owns(&self.token)) {
            failures.push(format!("the token {} is not that of {student}", self.token));
        }
        failures.extend(self.edits.iter().flatten().cloned());
        failures
    }

    fn write_id_check(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { token, members, .. } = self;
        if self.mismatches.is_empty() {
            writeln!(
                f,
                "✓ The IDs of the cluster and its {members} members match the token {token} and the addresses."
            )?;
        } else {
            writeln!(f, "✗ The IDs do not match the token {token} and the addresses:")?;
        }
        self.mismatches.iter().try_for_each(|line| writeln!(f, "  {line}"))
    }

    fn write_student_check(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.student {
            Some(student) if student.owns(&self.token) => {
                writeln!(f, "✓ The token is that of {student}.")
            }
            Some(student) => {
                writeln!(f, "✗ The token is not that of {student}, which is {}.", student.token())
            }
            None => writeln!(
                f,
                "? Not checked: whose cluster this is. Its token is not derived from a name."
            ),
        }
    }

    fn write_edit_check(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.edits.as_deref() {
            Some([]) => writeln!(f, "✓ The sections above the checksums match them."),
            Some(edits) => {
                writeln!(f, "✗ The report was changed after quorate wrote it:")?;
                edits.iter().try_for_each(|line| writeln!(f, "  {line}"))
            }
            None => writeln!(
                f,
                "? Not checked: who did what. The report has no checksums, like those of older versions."
            ),
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_demo {
            writeln!(f, "✗ This is the report of quorate's demo, not of anyone's own cluster.")?;
        }
        self.write_id_check(f)?;
        self.write_student_check(f)?;
        self.write_edit_check(f)?;
        writeln!(
            f,
            "? Cannot be checked: who was at the keyboard, help from elsewhere, and the answers.\n  \
             Anyone who edits the run log, or computes new checksums, can forge a report."
        )
    }
}

/// The cluster ID and the start of the demos of versions 0.3 to 0.9, as their reports have them.
const EARLIER_DEMOS: [(&str, &str); 6] = [
    ("53630f9de2b585c", "2026-12-26 08:38:17 UTC"),
    ("eedcaee6fbcc975c", "2026-12-28 09:27:08 UTC"),
    ("aa30ade8c62b4f12", "2026-12-30 08:59:11 UTC"),
    ("aa30ade8c62b4f12", "2026-12-31 22:56:30 UTC"),
    ("3b0f667b83a8d307", "2027-01-01 22:58:39 UTC"),
    ("3b0f667b83a8d307", "2027-01-03 05:57:52 UTC"),
];

/// Recomputes the report's IDs, token and checksums. `demo` is the start of the recorded run.
///
/// # Errors
/// If a required row is missing, invalid or contradicted by another.
pub fn verify(report: &str, demo: &RunStarted) -> Result<Verdict, ParseError> {
    let as_saved = verify_exactly(report, demo);
    if as_saved.as_ref().is_ok_and(Verdict::has_passed) {
        return as_saved;
    }

    // An editor can compose or decompose accents. The checksums count only a decomposed one's letter.
    let forms: [String; 2] = [report.nfc().collect(), report.nfd().collect()];
    let verdicts = forms.iter().filter_map(|form| verify_exactly(form, demo).ok());
    let verdicts = as_saved.clone().into_iter().chain(verdicts);
    verdicts.min_by_key(|verdict| verdict.failures().len()).map_or(as_saved, Ok)
}

fn verify_exactly(report: &str, demo: &RunStarted) -> Result<Verdict, ParseError> {
    let rows = IdRows::read(report)?;
    let token = rows.token.clone().ok_or(ParseError::Missing("token"))?;
    let student = rows.student.clone().map(|student| with_original_apostrophes(student, &token));
    let cluster = rows.cluster.ok_or(ParseError::Missing("cluster"))?;
    if rows.members.is_empty() {
        return Err(ParseError::Missing("member"));
    }

    let mut mismatches = rows.id_mismatches(&token, cluster);
    mismatches.extend(rows.member_list_mismatches());

    let comparison = checksums::compare(report);
    let intact = comparison.as_ref().map(|comparison| comparison.intact.as_slice());
    let stated_work = StatedWork::read(report, intact);
    let had_checksums = student.is_some() || report.contains(checksums::NOTE);
    let edits = match comparison {
        Some(comparison) => Some(comparison.edits),
        None if had_checksums => Some(vec!["the checksums were removed".to_owned()]),
        None => None,
    };

    let is_demo = is_demo(cluster, &rows.first_runs, demo);
    let members = rows.members.len();
    Ok(Verdict { token, cluster, members, mismatches, student, edits, is_demo, stated_work })
}

/// The rows of a report that identify its cluster.
#[derive(Default)]
struct IdRows {
    token: Option<Token>,
    cluster: Option<ClusterId>,
    student: Option<Student>,
    /// The value of each `first run` row.
    first_runs: Vec<String>,
    /// The members of the setup.
    members: BTreeMap<MemberName, (Address, MemberId)>,
    /// The members whose IDs do not follow from the token.
    joined: BTreeMap<MemberName, (Address, MemberId)>,
    listed: Vec<ListedMember>,
}

/// A row of the member list that etcd returned.
struct ListedMember {
    id: String,
    name: String,
    peer_url: String,
}

impl IdRows {
    fn read(report: &str) -> Result<Self, ParseError> {
        let mut rows = Self::default();
        // An answer can have any table, such as the member list of the exam's cluster.
        let end = checksums::positions(report).last().unwrap_or(usize::MAX);
        for cells in report.lines().take(end).filter_map(cells) {
            rows.add(&cells.iter().map(String::as_str).collect::<Vec<_>>())?;
        }
        Ok(rows)
    }

    fn add(&mut self, cells: &[&str]) -> Result<(), ParseError> {
        match *cells {
            ["token", value, ..] => set_once("token", &mut self.token, parse("token", value)?)?,
            ["student", name] => set_once("student", &mut self.student, parse("student", name)?)?,
            ["first run", time] => self.first_runs.push(time.to_owned()),
            ["cluster", _, _, id, ..] => {
                set_once("cluster", &mut self.cluster, parse("cluster", id)?)?;
            }
            ["member", name, address, id, ..] => {
                let member = (parse(name, address)?, parse(name, id)?);
                let previous = self.members.insert(parse(name, name)?, member);
                if previous.is_some_and(|previous| previous != member) {
                    let message = "appears twice".to_owned();
                    return Err(ParseError::InvalidCell(name.to_owned(), message));
                }
            }
            ["joined" | "rejoined" | "restored", name, address, id, ..] => {
                self.joined.insert(parse(name, name)?, (parse(name, address)?, parse(name, id)?));
            }
            [id, "started", name, peer_url, ..] => self.listed.push(ListedMember {
                id: id.to_owned(),
                name: name.to_owned(),
                peer_url: peer_url.to_owned(),
            }),
            _ => {}
        }
        Ok(())
    }

    /// One sentence for each ID that does not follow from the token and the addresses.
    fn id_mismatches(&self, token: &Token, cluster: ClusterId) -> Vec<String> {
        let addresses = self.members.iter().map(|(name, (address, _))| (name.clone(), *address));
        let computed = Identity::of(token, addresses);

        let mut mismatches = Vec::new();
        for (name, (address, id)) in &self.members {
            let expected = computed.members.get(name).copied();
            if expected != Some(*id) {
                let expected = expected.map_or_default(|id| id.to_string());
                let ip = address.ip();
                mismatches.push(format!("{name} at {ip} should be {expected}, not {id}"));
            }
        }
        if computed.cluster != cluster {
            mismatches.push(format!("the cluster should be {}, not {cluster}", computed.cluster));
        }
        mismatches
    }

    /// One sentence for each row of etcd's member list that the other rows do not explain.
    fn member_list_mismatches(&self) -> Vec<String> {
        let mut mismatches = Vec::new();
        for ListedMember { id, name, peer_url } in &self.listed {
            let parsed = name.parse::<MemberName>().ok();
            let stated = parsed.and_then(|name| self.joined.get(&name).or(self.members.get(&name)));
            let is_explained = stated.is_some_and(|(address, stated_id)| {
                stated_id.to_string() == *id && address.peer_url() == *peer_url
            });
            if !is_explained {
                mismatches.push(format!("the member list says {name} is {id} at {peer_url}"));
            }
        }
        mismatches
    }
}

/// An anonymous report of the demo has other IDs, so the start time counts too.
fn is_demo(cluster: ClusterId, first_runs: &[String], demo: &RunStarted) -> bool {
    let is_current = cluster == demo.cluster_id || first_runs.contains(&format_start(demo));
    let is_earlier = EARLIER_DEMOS.iter().any(|(id, start)| {
        cluster.to_string() == *id || first_runs.iter().any(|time| time == start)
    });
    is_current || is_earlier
}

/// Undoes an editor that has curled the apostrophe in a name, if the token shows that it has.
fn with_original_apostrophes(student: Student, token: &Token) -> Student {
    let straight = student.to_string().replace(['’', '‘'], "'").parse::<Student>();
    straight.ok().filter(|straight| straight.owns(token)).unwrap_or(student)
}

/// Whether two reports name the same cluster ID.
pub fn is_same_cluster(report: &str, other: &str) -> bool {
    let id = |report: &str| {
        report.lines().filter_map(cells).find_map(|row| match row.as_slice() {
            [kind, _, _, id, ..] if kind == "cluster" => id.parse::<ClusterId>().ok(),
            _ => None,
        })
    };
    id(report).is_some_and(|cluster| Some(cluster) == id(other))
}

fn parse<T: std::str::FromStr<Err: fmt::Display>>(row: &str, cell: &str) -> Result<T, ParseError> {
    cell.parse().map_err(|error: T::Err| {
        ParseError::InvalidCell(row.to_owned(), format!("{cell:?}: {error}"))
    })
}

fn set_once<T: PartialEq + fmt::Display>(
    row: &'static str,
    slot: &mut Option<T>,
    new: T,
) -> Result<(), ParseError> {
    match slot {
        Some(slot) if *slot != new => {
            Err(ParseError::Conflict(row, slot.to_string(), new.to_string()))
        }
        _ => {
            *slot = Some(new);
            Ok(())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::record::{Event, Record};

    fn verify(report: &str) -> Result<Verdict, ParseError> {
        let line = include_str!("../../../../assets/demo/run.ndjson").lines().next().unwrap();
        let first = [serde_json::from_str(line).unwrap()];
        super::verify(report, crate::ui::export::start_event(&first).unwrap())
    }

    /// The lab's own IDs (token `etcd-cluster-0`).
    const REPORT: &str = "\
# Report\n\n|what|name|address|ID|\n|---|---|---|---|\n| token | `etcd-cluster-0` | | |\n\
| cluster | icc-etcd | | `cb4d04d908f08a13` |\n\
| member | icc-etcd-1 | 141.22.30.32 | `f15071bb2bcc0510` |\n\
| member | icc-etcd-2 | 141.22.30.33 | `ca225d371e604f6c` |\n\
| member | icc-etcd-3 | 141.22.30.34 | `3d9ce7c381e7f003` |\n\
| member | icc-etcd-4 | 141.22.30.35 | `3d0fa8ceae1b7a61` |\n\
| member | icc-etcd-5 | 141.22.30.36 | `f65430d6c44d7a2a` |\n";

    #[test]
    fn the_labs_ids_verify() {
        let verdict = verify(REPORT).unwrap();
        assert_eq!((verdict.members, verdict.mismatches.as_slice()), (5, &[][..]));
    }

    #[test]
    fn the_report_of_a_repair_verifies_with_the_rejoined_members_new_id() {
        let log = include_str!("../../../../tests/fixtures/screens/first-repair.ndjson");
        let events: Vec<_> = log.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let report = super::super::markdown(&events, super::super::Detail::Summary);
        assert_eq!(verify(&report).unwrap().mismatches, Vec::<String>::new());
        let unexplained = report.replace("| rejoined ", "| ");
        assert_eq!(verify(&unexplained).unwrap().mismatches.len(), 1);
    }

    #[test]
    fn the_report_of_a_cluster_that_has_grown_verifies() {
        let log = include_str!("../../../../tests/fixtures/screens/first-repair.ndjson");
        let mut events: Vec<Record> =
            log.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let mut setup = events[0].clone();
        let Event::RunStarted(founded) = &mut setup.event else { panic!("no start") };
        founded.members.pop();
        let addresses = founded.members.iter().map(|member| (member.name.clone(), member.address));
        founded.cluster_id = Identity::of(founded.token.as_ref().unwrap(), addresses).cluster;
        events.insert(0, setup);
        let report = super::super::markdown(&events, super::super::Detail::Summary);
        assert_eq!(verify(&report).unwrap().mismatches, Vec::<String>::new());
        assert_eq!(verify(&report.replace("| joined ", "| ")).unwrap().mismatches.len(), 1);
    }

    #[test]
    fn unrelated_edits_are_ignored() {
        let answered = REPORT.replace("# Report", "# Mine | all mine\n\nAnswer: | a | b |\n\n> no");
        let padded =
            answered.replace("| member | icc", "   | **member**    |   icc").replace('\n', "\r\n");
        assert_eq!(verify(&padded).unwrap().mismatches, Vec::<String>::new());
    }

    #[test]
    fn any_change_of_token_address_or_id_is_noticed() {
        for (from, to) in [
            ("etcd-cluster-0", "alice"),
            ("cb4d04d908f08a13", "cb4d04d908f08a14"),
            ("141.22.30.34", "141.22.30.44"),
            ("f65430d6c44d7a2a", "f65430d6c44d7a2b"),
        ] {
            let mismatches = verify(&REPORT.replace(from, to)).unwrap().mismatches;
            assert!(!mismatches.is_empty(), "{from}");
        }
        let dropped: String = REPORT
            .lines()
            .filter(|l| !l.contains("icc-etcd-5"))
            .map(|l| format!("{l}\n"))
            .collect();
        assert!(!verify(&dropped).unwrap().mismatches.is_empty());
        let listed = format!(
            "{REPORT}\n| f15071bb2bcc0510 | started | icc-etcd-1 | https://141.22.30.99:2380 | x |\n"
        );
        assert!(!verify(&listed).unwrap().mismatches.is_empty());
    }

    #[test]
    fn missing_and_conflicting_rows_are_reported() {
        for word in ["token", "cluster", "member"] {
            let without: String = REPORT
                .lines()
                .filter(|l| !l.starts_with(&format!("| {word} ")))
                .map(|l| format!("{l}\n"))
                .collect();
            assert_eq!(verify(&without), Err(ParseError::Missing(word)));
        }
        let twice = format!("{REPORT}| token | other | | |\n");
        assert!(matches!(verify(&twice), Err(ParseError::Conflict("token", ..))));
    }
}
