//! The words for a fix in a menu.

use super::FixOffer;
use crate::{
    base::words::number,
    logic::findings::{Fix, FixKind},
    ui::screen::{frame::Context, run::polls},
};

impl FixOffer {
    pub fn title(&self, cx: &Context) -> String {
        let title = match &self.fix {
            Fix::Up if self.is_advised() => "Repair",
            Fix::Up => "Apply the file",
            Fix::Renew => "Renew certificates",
            Fix::Recover => "Recover",
            // Courses call the page by its name.
            Fix::Restore if cx.planned_fault().is_some() => "Backups",
            Fix::Restore => "Restore a backup",
            Fix::Compact => "Free space",
            Fix::EnableTls => "Move to TLS",
            Fix::TakeOver { .. } => "Take over",
            Fix::MoveAside { nodes } => match nodes.as_slice() {
                [node] => return format!("Move aside on {node}"),
                _ => "Move aside on these nodes",
            },
            Fix::StartOver { .. } => "Start over",
            Fix::Keep(_) => "Keep it",
            Fix::RestoreWithout { gone, .. } | Fix::RecoverWithout { gone } => {
                let is_new = |name: &&String| !cx.inputs.request.consents.gone.contains(name);
                match gone.iter().filter(is_new).collect::<Vec<_>>().as_slice() {
                    [member] => return format!("Continue without {member}"),
                    _ => "Continue without these members",
                }
            }
            Fix::Replace { node } => return format!("Replace {node}"),
            Fix::Restart => "Restart all members",
            Fix::Remove { member } => return format!("Remove {member}"),
            Fix::Adopt { .. } => "Adopt this cluster",
            Fix::AcceptOlderFile => "Use the older file",
            Fix::AcceptHostKeys => "Compare host keys",
            Fix::NewCa => "Create a new CA",
            Fix::RootUser => "Issue root's certificate",
            Fix::CopyRootUser => "Copy root's key",
            Fix::IssueCertificates => "Create certificates",
            Fix::RequestCertificates => "Ask the CA team",
            Fix::Connect => "Update applications",
            Fix::Backup => "Back up",
            Fix::Reset => "Reset the cluster",
        };
        title.to_owned()
    }

    /// The fix's purpose, cost or condition, as a clause that follows its title.
    pub(crate) fn note(&self) -> &'static str {
        match &self.fix {
            Fix::Up if self.is_advised() => "shows the plan first",
            Fix::Up => "once you have followed the remedy",
            Fix::Renew => "from the same CA, while that is valid",
            Fix::Recover => "what only the lost members had is gone",
            Fix::Restore => "later writes are lost",
            Fix::Compact => "discards old revisions, and defragments",
            Fix::EnableTls => "keeps all data",
            Fix::TakeOver { .. } => "one member at a time gets quorate's unit",
            Fix::MoveAside { .. } => "renames it, and deletes nothing",
            Fix::StartOver { .. } => "deletes nothing; shows the plan first",
            Fix::Keep(keep) if keep.needs_tls => "with its data and version; adds TLS",
            Fix::Keep(_) => "with its data and version",
            Fix::RestoreWithout { .. } | Fix::RecoverWithout { .. } => "only if off for good",
            Fix::Replace { .. } => "only if it has a new machine",
            Fix::Restart => "one at a time; writes continue",
            Fix::Remove { .. } => "it is not in the cluster file",
            Fix::Adopt { .. } => "only if it is the one you mean",
            Fix::AcceptOlderFile => "undoes the newer file's changes",
            Fix::AcceptHostKeys => "asks about each new key",
            Fix::NewCa => "in this folder; the members get it later",
            Fix::RootUser => "saves it here, then shows the plan",
            Fix::CopyRootUser => "from a node to this computer",
            Fix::IssueCertificates => "saves those that this folder lacks",
            Fix::RequestCertificates => "saves signing requests and a letter",
            Fix::Connect => "new files to copy to their machines",
            Fix::Backup => "saves a verified snapshot",
            Fix::Reset => "gives up all data; asks for its name",
        }
    }

    /// The sentence below a menu that has no room for [`Self::note`].
    pub(crate) fn description(&self, cx: &Context) -> String {
        if self.fix == Fix::Up && self.is_advised() {
            return describe_repair(cx);
        }
        format!("{}: {}.", self.title(cx), self.note())
    }
}

/// The key hint for Enter.
pub(crate) fn enter_label(kind: FixKind) -> &'static str {
    match kind {
        FixKind::Renew => "renew",
        FixKind::Restore | FixKind::Backup => "backups",
        FixKind::RootUser
        | FixKind::CopyRootUser
        | FixKind::IssueCertificates
        | FixKind::RequestCertificates => "save",
        FixKind::AcceptHostKeys | FixKind::NewCa | FixKind::Connect | FixKind::Reset => "continue",
        FixKind::Up
        | FixKind::Recover
        | FixKind::Compact
        | FixKind::EnableTls
        | FixKind::TakeOver
        | FixKind::MoveAside
        | FixKind::StartOver
        | FixKind::Keep
        | FixKind::RestoreWithout
        | FixKind::RecoverWithout
        | FixKind::Replace
        | FixKind::Restart
        | FixKind::Remove
        | FixKind::Adopt
        | FixKind::AcceptOlderFile => "see the plan",
    }
}

fn describe_repair(cx: &Context) -> String {
    let down = polls::down_members(cx);
    let are_stopped = down
        .iter()
        .all(|member| polls::down_cause(cx, member).is_some_and(|cause| cause.can_start));
    if down.is_empty() || !are_stopped {
        return "Repair shows what it would change, and asks first.".to_owned();
    }

    let members = match down.as_slice() {
        [one] => one.name.clone(),
        [_, _] => "both".to_owned(),
        more => format!("all {}", number(more.len())),
    };
    format!("Start etcd on {members}. The plan comes first.")
}
