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
    event::RunStarted,
    logic::student::Student,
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
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let token = &self.token;
        let members = self.members;
        if self.is_demo {
            writeln!(f, "✗ This is the report of quorate's demo, not of anyone's own cluster.")?;
        }
        if self.mismatches.is_empty() {
            writeln!(
                f,
                "✓ The IDs of the cluster and its {members} members match the token {token} and the addresses."
            )?;
        } else {
            writeln!(f, "✗ The IDs do not match the token {token} and the addresses:")?;
        }
        self.mismatches.iter().try_for_each(|line| writeln!(f, "  {line}"))?;
        match &self.student {
            Some(student) if student.owns(token) => {
                writeln!(f, "✓ The token is that of {student}.")
            }
            Some(student) => {
                writeln!(f, "✗ The token is not that of {student}, which is {}.", student.token())
            }
            None => writeln!(
                f,
                "? Not checked: whose cluster this is. Its token is not derived from a name."
            ),
        }?;
        match self.edits.as_deref() {
            Some([]) => writeln!(f, "✓ The sections above the checksums match them."),
            Some(_) => writeln!(f, "✗ The report was changed after quorate wrote it:"),
            None => writeln!(
                f,
                "? Not checked: who did what. The report has no checksums, like those of older versions."
            ),
        }?;
        self.edits.iter().flatten().try_for_each(|line| writeln!(f, "  {line}"))?;
        writeln!(
            f,
            "? Cannot be checked: who was at the keyboard, help from elsewhere, and the answers.\n  \
             Anyone who edits the run log, or computes new checksums, can forge a report."
        )
    }
}

/// The cluster ID and the start of the demos of versions 0.3 and 0.4, as their reports have them.
const EARLIER_DEMOS: [(&str, &str); 2] = [
    ("53630f9de2b585c", "2026-12-26 08:38:17 UTC"),
    ("eedcaee6fbcc975c", "2026-12-28 09:27:08 UTC"),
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
    let mut token = None::<Token>;
    let mut cluster = None::<ClusterId>;
    let mut members: BTreeMap<MemberName, (Address, MemberId)> = BTreeMap::new();
    let mut joined: BTreeMap<MemberName, (Address, MemberId)> = BTreeMap::new();
    let mut listed = Vec::new();
    let mut student = None::<Student>;
    let mut is_demo = false;
    // An answer can have any table, such as the member list of the exam's cluster.
    let end = checksums::positions(report).last().unwrap_or(usize::MAX);
    for cells in report.lines().take(end).filter_map(cells) {
        match cells.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
            ["token", value, ..] => set_once("token", &mut token, parse("token", value)?)?,
            ["student", name] => set_once("student", &mut student, parse("student", name)?)?,
            // An anonymous report of the demo has other IDs.
            ["first run", time] => {
                is_demo |= *time == format_start(demo)
                    || EARLIER_DEMOS.iter().any(|(_, start)| start == time);
            }
            ["cluster", _, _, id, ..] => set_once("cluster", &mut cluster, parse("cluster", id)?)?,
            ["member", name, address, id, ..] => {
                let member = (parse(name, address)?, parse(name, id)?);
                let previous = members.insert(parse(name, name)?, member);
                if previous.is_some_and(|previous| previous != member) {
                    let name = (*name).to_owned();
                    let message = "appears twice".to_owned();
                    return Err(ParseError::InvalidCell(name, message));
                }
            }
            ["joined" | "rejoined" | "restored", name, address, id, ..] => {
                joined.insert(parse(name, name)?, (parse(name, address)?, parse(name, id)?));
            }
            // A row of the member list that etcd returned.
            [id, "started", name, peer, ..] => {
                listed.push(((*id).to_owned(), (*name).to_owned(), (*peer).to_owned()));
            }
            _ => {}
        }
    }
    let token = token.ok_or(ParseError::Missing("token"))?;
    let student = student.map(|student| with_original_apostrophes(student, &token));
    let cluster = cluster.ok_or(ParseError::Missing("cluster"))?;
    if members.is_empty() {
        return Err(ParseError::Missing("member"));
    }
    let addresses = members.iter().map(|(name, (address, _))| (name.clone(), *address));
    let computed = Identity::of(&token, addresses);
    let mut mismatches = Vec::new();
    for (name, (address, id)) in &members {
        let expected = computed.members.get(name).copied();
        if expected != Some(*id) {
            let expected = expected.map(|id| id.to_string()).unwrap_or_default();
            mismatches.push(format!("{name} at {} should be {expected}, not {id}", address.ip()));
        }
    }
    if computed.cluster != cluster {
        mismatches.push(format!("the cluster should be {}, not {cluster}", computed.cluster));
    }
    for (id, name, peer) in listed {
        let member =
            name.parse().ok().and_then(|name: MemberName| joined.get(&name).or(members.get(&name)));
        if member
            .is_none_or(|(address, known)| known.to_string() != id || address.peer_url() != peer)
        {
            mismatches.push(format!("the member list says {name} is {id} at {peer}"));
        }
    }
    let had_checksums = student.is_some() || report.contains(checksums::NOTE);
    let removed = || vec!["the checksums were removed".to_owned()];
    let comparison = checksums::compare(report);
    let stated_work = StatedWork::read(
        report,
        comparison.as_ref().map(|comparison| comparison.intact.as_slice()),
    );
    let edits =
        comparison.map(|comparison| comparison.edits).or_else(|| had_checksums.then(removed));
    let is_demo = is_demo
        || cluster == demo.cluster_id
        || EARLIER_DEMOS.iter().any(|(id, _)| cluster.to_string() == *id);
    let members = members.len();
    Ok(Verdict { token, cluster, members, mismatches, student, edits, is_demo, stated_work })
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
    use crate::{event::RunEvent, logic::record::Record};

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
        let log = include_str!("../../../../tests/fixtures/0.2-dev/repair.ndjson");
        let events: Vec<_> = log.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let report = super::super::markdown(&events, super::super::Detail::Summary);
        assert_eq!(verify(&report).unwrap().mismatches, Vec::<String>::new());
        let unexplained = report.replace("| rejoined ", "| ");
        assert_eq!(verify(&unexplained).unwrap().mismatches.len(), 1);
    }

    #[test]
    fn the_report_of_a_cluster_that_has_grown_verifies() {
        let log = include_str!("../../../../tests/fixtures/0.2-dev/repair.ndjson");
        let mut events: Vec<Record> =
            log.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        let mut setup = events[0].clone();
        let RunEvent::RunStarted(founded) = &mut setup.event else { panic!("no start") };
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
