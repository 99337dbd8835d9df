//! The lesson for each step, from one Markdown file each.
//!
//! This module only splits a lesson into sections and blocks. The screen styles and wraps them.

use std::sync::LazyLock;

use crate::logic::{plan::ChangeKind, script::Step};

/// The explanation of a step.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lesson<'a> {
    pub title: &'a str,
    /// The idea of a setup's step, in one line.
    pub headline: &'a str,
    /// Why the step exists.
    pub purpose: Vec<Block<'a>>,
    pub files: Option<FileTable<'a>>,
    /// The commands in the original lab exercise.
    pub lab: Vec<Block<'a>>,
    /// The commands that quorate runs instead; `…` stands for omitted words.
    pub commands: Vec<Block<'a>>,
    /// Why quorate's commands differ from the lab's.
    pub rationale: Vec<Block<'a>>,
    /// What to know while doing the step by hand.
    pub by_hand: Vec<Block<'a>>,
    /// Background, for the side column.
    pub background: Vec<Block<'a>>,
    /// Something to try on a node.
    pub try_it: Vec<Block<'a>>,
    /// A question for the student's report.
    pub question: Vec<Block<'a>>,
    /// Mistakes in the lab, and how quorate handles them.
    pub defects: Vec<Defect<'a>>,
}

/// The files that a step puts on each node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileTable<'a> {
    pub caption: &'a str,
    /// Each file's name and purpose.
    pub rows: Vec<(&'a str, &'a str)>,
}

/// A piece of a lesson.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Block<'a> {
    /// A paragraph. Line breaks count as spaces; `*word*`, `**word**` and `` `word` `` are marked.
    Text(&'a str),
    /// Lines that are shown unchanged.
    Code(&'a str),
}

/// A mistake in the lab.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Defect<'a> {
    /// A stable number from 1 to 13, used in cross-references.
    pub number: u8,
    /// The mistake and its effect. Line breaks count as spaces.
    pub description: &'a str,
    /// What quorate does instead.
    pub handled_by: &'a str,
}

pub fn lesson(step: Step) -> Lesson<'static> {
    parse(match step {
        Step::Preflight => include_str!("../../../assets/lessons/preflight.md"),
        Step::Members => include_str!("../../../assets/lessons/members.md"),
        Step::Certificates => include_str!("../../../assets/lessons/certificates.md"),
        Step::Install => include_str!("../../../assets/lessons/install.md"),
        Step::Configure => include_str!("../../../assets/lessons/configure.md"),
        Step::Start => include_str!("../../../assets/lessons/start.md"),
        Step::Verify => include_str!("../../../assets/lessons/verify.md"),
        Step::Reset => include_str!("../../../assets/lessons/reset.md"),
        Step::Drill => include_str!("../../../assets/lessons/drill.md"),
    })
}

/// The lesson for `step` in a cluster that runs an upstream release, or else the package.
pub fn lesson_for(step: Step, installs_release: bool) -> Lesson<'static> {
    match step {
        Step::Install if installs_release => {
            parse(include_str!("../../../assets/lessons/install-release.md"))
        }
        _ => lesson(step),
    }
}

/// The lesson on backups and restores, which belong to no step.
pub fn backups() -> Lesson<'static> {
    parse(include_str!("../../../assets/lessons/backups.md"))
}

/// The lesson on the drill that splits the network.
pub fn split() -> Lesson<'static> {
    parse(include_str!("../../../assets/lessons/split.md"))
}

/// Why a change to an existing cluster is needed, and what it does.
pub fn for_change(kind: ChangeKind) -> Vec<Block<'static>> {
    let title = section_title(kind);
    let mut sections = include_str!("../../../assets/lessons/changes.md").split("\n## ");
    let body = sections.find_map(|section| section.strip_prefix(title)?.strip_prefix('\n'));
    blocks(body.unwrap_or_default())
}

/// The heading in `changes.md` for this kind of change.
fn section_title(kind: ChangeKind) -> &'static str {
    match kind {
        ChangeKind::Remove => "Remove",
        ChangeKind::JoinAsLearner => "Add a learner",
        ChangeKind::JoinAsVoter | ChangeKind::FinishJoin => "Join",
        ChangeKind::Promote => "Promote",
        ChangeKind::Start | ChangeKind::SetUp => "Start",
        ChangeKind::EndAttempt | ChangeKind::EndUsedCluster => "Start over",
        ChangeKind::StartQuorum => "Start a quorum",
        ChangeKind::Restart | ChangeKind::MoveData | ChangeKind::TakeOver => "Restart",
        ChangeKind::Upgrade => "Upgrade",
        ChangeKind::BackUp => "Back up",
        ChangeKind::Restore => "Restore",
        ChangeKind::StopOldCluster => "Stop the old cluster",
        ChangeKind::FinishRestore => "Finish the restore",
        ChangeKind::ContinueAlone => "Continue alone",
        ChangeKind::RenewCertificates | ChangeKind::RenewInPlace => "Renew",
        ChangeKind::Repair => "Update",
        ChangeKind::ProtectVotes => "Mark as joined",
        ChangeKind::MoveAddress | ChangeKind::BringBackAddress | ChangeKind::FreeAddress => "Move",
        ChangeKind::PrepareTls | ChangeKind::MoveToTls => "Move to TLS",
        ChangeKind::HaltTlsMove | ChangeKind::RollBackTlsMove | ChangeKind::FinishTlsMove => {
            "End the move to TLS"
        }
        ChangeKind::Compact => "Compact",
        ChangeKind::Defragment => "Defragment",
        ChangeKind::ClearCorruptAlarm => "Clear CORRUPT",
        ChangeKind::Disarm => "Disarm",
        ChangeKind::OpenFirewall | ChangeKind::CloseFirewall => "Firewall",
    }
}

/// The full lesson that covers this kind of change, if there is one.
pub fn lesson_covering_change(kind: ChangeKind) -> Option<Lesson<'static>> {
    match kind {
        ChangeKind::Restore | ChangeKind::FinishRestore | ChangeKind::BackUp => Some(backups()),
        ChangeKind::Remove | ChangeKind::Promote => Some(lesson(Step::Members)),
        _ => kind.joins().then(|| lesson(Step::Members)),
    }
}

/// The glossary: ten terms and their meanings.
pub fn glossary() -> &'static [(&'static str, &'static str)] {
    static GLOSSARY: LazyLock<Vec<(&str, &str)>> = LazyLock::new(|| glossary_section(0));
    &GLOSSARY
}

/// The further terms that a student meets.
pub fn lab_glossary() -> &'static [(&'static str, &'static str)] {
    static GLOSSARY: LazyLock<Vec<(&str, &str)>> = LazyLock::new(|| glossary_section(1));
    &GLOSSARY
}

fn glossary_section(index: usize) -> Vec<(&'static str, &'static str)> {
    let section = include_str!("../../../assets/lessons/words.md").split("\n## ").nth(index);
    definitions(section.unwrap_or_default())
}

/// Parses the lines of the form `- term: meaning`.
fn definitions(section: &str) -> Vec<(&str, &str)> {
    section.lines().filter_map(|line| line.strip_prefix("- ")?.split_once(": ")).collect()
}

/// Splits a lesson into sections; unknown ones are ignored.
fn parse(text: &str) -> Lesson<'_> {
    let mut lesson = Lesson::default();
    let mut sections = text.split("\n## ");
    lesson.title = sections.next().and_then(|head| head.strip_prefix("# ")).unwrap_or("").trim();

    for section in sections {
        let (name, body) = section.split_once('\n').unwrap_or((section, ""));
        match name {
            "Headline" => lesson.headline = body.trim(),
            "Files" => {
                let caption = body.trim().lines().next();
                lesson.files =
                    caption.map(|caption| FileTable { caption, rows: definitions(body) });
            }
            "Why" => lesson.purpose = blocks(body),
            "The lab" => lesson.lab = blocks(body),
            "quorate" => lesson.commands = blocks(body),
            "Because" => lesson.rationale = blocks(body),
            "By hand" => lesson.by_hand = blocks(body),
            "More" => lesson.background = blocks(body),
            "Try it" => lesson.try_it = blocks(body),
            "Think about it" => lesson.question = blocks(body),
            "Defects" => {
                lesson.defects = body.split("- defect: ").filter_map(parse_defect).collect();
            }
            _ => {}
        }
    }
    lesson
}

/// Code is between fences, and paragraphs are separated by empty lines.
fn blocks(body: &str) -> Vec<Block<'_>> {
    let fenced = body.split("```").enumerate();
    fenced
        .flat_map(|(index, part)| {
            if index % 2 == 1 {
                return vec![Block::Code(part.trim_matches('\n'))];
            }
            let paragraphs = part.split("\n\n").map(str::trim).filter(|text| !text.is_empty());
            paragraphs.map(Block::Text).collect()
        })
        .collect()
}

fn parse_defect(text: &str) -> Option<Defect<'_>> {
    let (number, rest) = text.split_once("\n  - says: ")?;
    let (description, handled_by) = rest.split_once("\n  - handled by: ")?;
    let number = number.trim().parse().ok()?;
    Some(Defect { number, description: description.trim(), handled_by: handled_by.trim() })
}

#[cfg(test)]
mod tests;
