//! Which plans need which confirmation, and its wording, for every front end.
//!
//! The user types `go`, or before a dangerous change, the cluster's name.

use super::cluster_file::LoadedCluster;
use crate::{
    cluster::ClusterName,
    logic::{
        connect::Client,
        findings::{FindingId, Key},
        run_view::RunView,
        steps::OperationKind,
    },
    runtime::history::connections,
};

/// What the user is asked to agree to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Confirmation {
    /// A plan without a special danger.
    Plan,
    NewCa,
    /// The members get a new CA, and keep accepting the old one.
    SecondCa,
    Restore,
    EnableTls,
    /// Starting over ends a cluster that may have keys.
    EndCluster,
    /// The machines may be broken for a course.
    Disposable,
    Reset {
        nodes: usize,
    },
}

/// The words of a [`Confirmation`].
pub struct Question {
    pub title: &'static str,
    /// What the user agrees to.
    pub warning: String,
    /// The answer "yes", as a lower-case verb.
    pub action: &'static str,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum ConfirmationError {
    #[error("{answer:?} is not {}; {}", asked.word(name), asked.unchanged())]
    WrongAnswer { asked: Confirmation, name: ClusterName, answer: String },
    /// `operation` is `None` for a question that comes before the run.
    #[error("{}", asked.without_terminal(name, *operation))]
    NoTerminal { asked: Confirmation, name: ClusterName, operation: Option<OperationKind> },
}

impl Confirmation {
    /// What the plan in `view` needs before it starts.
    pub fn for_plan(view: &RunView) -> Option<Self> {
        if view.is_restore() {
            return Some(Self::Restore);
        }
        if view.ends_used_cluster() {
            return Some(Self::EndCluster);
        }
        if view.tls_cost().is_some() {
            return Some(Self::EnableTls);
        }
        if view.diagnoses().iter().any(|found| found.is(Key::CLIENTS_NEED_NEW_CA_OLD_CA_STAYS)) {
            return Some(Self::SecondCa);
        }
        if view.findings.iter().any(|finding| finding.id == FindingId::ClientsNeedNewCa) {
            return Some(Self::NewCa);
        }
        // A move to TLS that only has to be settled was confirmed when it began.
        let is_settling = view.operation_kind() == OperationKind::EnableTls;
        (!is_settling && !view.has_nothing_to_do()).then_some(Self::Plan)
    }

    /// Whether only the cluster's name confirms it.
    pub fn is_dangerous(self) -> bool {
        self != Self::Plan
    }

    pub fn question(self, name: &str) -> Question {
        let (title, warning, action) = match self {
            Self::Plan => ("Change these machines now?", "Nothing has been changed yet.", "start"),
            Self::NewCa => (
                "Change the cluster's CA?",
                "Clients will be locked out, unless they trust the new CA and have certificates \
                 from it.",
                "change the CA",
            ),
            Self::SecondCa => (
                "Change the cluster's CA?",
                "Clients must trust the new CA. Their old certificates work until a later run.",
                "change the CA",
            ),
            Self::Restore => (
                "Replace all data?",
                "Any current data is renamed, with the date added.",
                "restore",
            ),
            Self::EnableTls => (
                "Move the cluster to TLS?",
                "All members stop. Afterwards, clients need the new URLs, the CA and a certificate.",
                "move to TLS",
            ),
            Self::EndCluster => (
                "End the earlier cluster?",
                "Its clients lose it, and the new cluster starts empty. Its data is renamed.",
                "start over",
            ),
            Self::Disposable => (
                "Use them for a course?",
                "A course can destroy all data on these machines.",
                "confirm",
            ),
            Self::Reset { nodes } => (
                "Reset the cluster?",
                &*format!(
                    "This stops etcd on all {nodes} nodes of {name}, and moves its data and files \
                     aside. The private keys that quorate has installed there are deleted."
                ),
                "reset",
            ),
        };
        Question { title, warning: warning.to_owned(), action }
    }

    /// The question as plain lines. The answer follows on the last one.
    pub fn prompt(self, name: &ClusterName) -> String {
        let Question { title, warning, action } = self.question(name.as_str());
        if self.is_dangerous() {
            format!("{title}\n{warning}\n{} ", instruction(name.as_str()))
        } else {
            format!("{warning}\nType go to {action}: ")
        }
    }

    /// Checks the answer that was `given` in advance, or else the one that `ask` returns for the
    /// question. `ask` returns `None` if nobody can be asked.
    pub(crate) fn require(
        self,
        name: &ClusterName,
        given: Option<&str>,
        ask: impl FnOnce(&str) -> Option<String>,
    ) -> Result<(), ConfirmationError> {
        match given.map(str::to_owned).or_else(|| ask(&self.prompt(name))) {
            Some(answer) if is_match(&answer, self.word(name)) => Ok(()),
            Some(answer) => {
                Err(ConfirmationError::WrongAnswer { asked: self, name: name.clone(), answer })
            }
            None => Err(ConfirmationError::NoTerminal {
                asked: self,
                name: name.clone(),
                operation: None,
            }),
        }
    }

    /// The answer that agrees.
    pub(crate) fn word(self, name: &ClusterName) -> &str {
        if self.is_dangerous() { name.as_str() } else { "go" }
    }

    /// `enable-tls` may have written certificates on this computer by then.
    fn unchanged(self) -> &'static str {
        if self == Self::EnableTls { "no machine was changed" } else { "nothing was changed" }
    }

    fn without_terminal(self, name: &ClusterName, operation: Option<OperationKind>) -> String {
        // `--yes` approves no plan of these commands.
        let flag = match operation {
            Some(OperationKind::Restore | OperationKind::EnableTls) => format!("--confirm {name}"),
            _ => "--yes".to_owned(),
        };
        let advice = match self {
            Self::Plan => format!("to approve the plan, use {flag}"),
            Self::NewCa | Self::SecondCa => format!("give the clients the new CA, then use {flag}"),
            Self::Restore | Self::EnableTls | Self::EndCluster => format!("use --confirm {name}"),
            Self::Disposable => {
                return format!(
                    "the cluster file says that its machines are disposable, so a course may destroy \
                     their data; to allow that, use --disposable {name}"
                );
            }
            Self::Reset { .. } => {
                return format!("no terminal to ask for confirmation; use --confirm {name}");
            }
        };
        format!("{}: there is no terminal to ask whether to start; {advice}", self.unchanged())
    }
}

/// The sentence that comes before [`Confirmation::Reset`], if applications are connected.
pub(crate) fn reset_warning(loaded: &LoadedCluster) -> Option<String> {
    match connections::read(&loaded.file) {
        Ok(connected) => reset_warning_for(connected.iter().map(|connection| &connection.client)),
        Err(error) => Some(format!("The connected applications are unknown: {error}")),
    }
}

/// Like [`reset_warning`], for applications that are already known.
pub(crate) fn reset_warning_for<'a>(clients: impl Iterator<Item = &'a Client>) -> Option<String> {
    let names: Vec<_> = clients.map(ToString::to_string).collect();
    if names.is_empty() {
        return None;
    }
    Some(format!("A reset takes etcd away from the connected applications: {}", names.join(", ")))
}

/// The last line of a question that only `word` confirms.
pub fn instruction(word: &str) -> String {
    format!("To confirm, type {word}:")
}

/// Whether the user has typed `word`. Spaces around it do not matter, but its case does.
pub(crate) fn is_match(answer: &str, word: &str) -> bool {
    answer.trim() == word
}

#[cfg(test)]
mod tests {
    use super::{Confirmation::*, *};
    use crate::logic::{
        findings::{Diagnosis, Wording},
        record::Record,
    };

    #[test]
    fn a_plan_needs_the_confirmation_of_its_greatest_danger() {
        use OperationKind::{Apply, EnableTls as ToTls, Restore as FromSnapshot};
        let new_ca = FindingId::ClientsNeedNewCa;
        let outage = FindingId::TlsOutage;
        for (operation, ids, expected) in [
            (Apply, &[FindingId::WritesPause][..], Some(Plan)),
            (Apply, &[new_ca], Some(NewCa)),
            (FromSnapshot, &[], Some(Restore)),
            (FromSnapshot, &[new_ca], Some(Restore)),
            (ToTls, &[new_ca, outage], Some(EnableTls)),
            (ToTls, &[new_ca], Some(NewCa)),
            (ToTls, &[], None),
        ] {
            let mut view = RunView::default();
            view.operation = operation;
            for id in ids {
                let cost = Diagnosis::new(id.as_str(), None, Vec::new(), Wording::LogLine);
                view.apply(&Record::new(0, cost.clone()));
            }
            assert_eq!(Confirmation::for_plan(&view), expected, "{operation:?} {ids:?}");
        }
    }

    #[test]
    fn without_a_terminal_the_advised_flag_is_one_that_approves_the_operation() {
        let name = "prod".parse().unwrap();
        for (operation, flag) in
            [(OperationKind::Apply, "use --yes"), (OperationKind::EnableTls, "use --confirm prod")]
        {
            assert!(NewCa.without_terminal(&name, Some(operation)).ends_with(flag));
        }
    }

    #[test]
    fn only_the_clusters_name_confirms_a_dangerous_change() {
        let name = "prod".parse().unwrap();
        for asked in [NewCa, Restore, EnableTls, EndCluster, Disposable, Reset { nodes: 3 }] {
            let typed = |answer: &str| asked.require(&name, None, |_| Some(answer.to_owned()));
            assert!(typed(" prod ").is_ok());
            for wrong in ["", "go", "yes", "Prod", "prod2"] {
                assert!(matches!(typed(wrong), Err(ConfirmationError::WrongAnswer { .. })));
            }
            let unasked = |given| asked.require(&name, given, |_| None);
            assert!(unasked(Some("prod")).is_ok());
            assert!(matches!(unasked(None), Err(ConfirmationError::NoTerminal { .. })));
            assert!(asked.require(&name, Some("test"), |_| Some("prod".to_owned())).is_err());
        }
        assert!(Plan.require(&name, None, |_| Some("go".to_owned())).is_ok());
        assert!(Plan.require(&name, None, |_| Some("prod".to_owned())).is_err());
    }
}
