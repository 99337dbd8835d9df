//! The word that a user types before a change: `go`, or for a dangerous one, the cluster's name.

use crate::cluster::ClusterName;

/// What the user is asked to agree to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Confirmation {
    /// A plan without a special danger.
    Plan,
    NewCa,
    Restore,
    EnableTls,
    /// The machines may be broken for a course.
    Disposable,
    Reset {
        nodes: usize,
    },
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum ConfirmationError {
    #[error("{answer:?} is not {}; {}", asked.word(name), asked.unchanged())]
    WrongAnswer { asked: Confirmation, name: ClusterName, answer: String },
    #[error("{}", asked.without_terminal(name))]
    NoTerminal { asked: Confirmation, name: ClusterName },
}

impl Confirmation {
    /// Checks the answer that was `given` in advance, or else the one that `ask` returns for the
    /// question. `ask` returns `None` if nobody can be asked.
    pub(crate) fn require(
        self,
        name: &ClusterName,
        given: Option<&str>,
        ask: impl FnOnce(&str) -> Option<String>,
    ) -> Result<(), ConfirmationError> {
        match given.map(str::to_owned).or_else(|| ask(&self.question(name))) {
            Some(answer) if is_match(&answer, self.word(name)) => Ok(()),
            Some(answer) => {
                Err(ConfirmationError::WrongAnswer { asked: self, name: name.clone(), answer })
            }
            None => Err(ConfirmationError::NoTerminal { asked: self, name: name.clone() }),
        }
    }

    fn word(self, name: &ClusterName) -> &str {
        if self == Self::Plan { "go" } else { name.as_str() }
    }

    fn question(self, name: &ClusterName) -> String {
        let lead = match self {
            Self::Plan => {
                return format!(
                    "Nothing has been changed yet. To see every command: quorate plan {name}\nType go to start: "
                );
            }
            Self::NewCa => {
                "Nothing has been changed yet. Clients without the new CA will be locked out. To \
                 change the CA"
            }
            Self::Restore => "Nothing has been changed yet. To replace all data",
            Self::EnableTls => "No machine has been changed yet. To begin",
            Self::Disposable => &format!(
                "The cluster file says that the machines of {name} are disposable. A course runs its \
                 scripts on them as root, and destroys their data.\nTo allow that"
            ),
            Self::Reset { nodes } => &format!(
                "This stops etcd on all {nodes} nodes of {name}, and moves its data and files aside.\n\
                 To confirm"
            ),
        };
        format!("{lead}, type the cluster's name: ")
    }

    /// `enable-tls` may have written certificates on this computer by then.
    fn unchanged(self) -> &'static str {
        if self == Self::EnableTls { "no machine was changed" } else { "nothing was changed" }
    }

    fn without_terminal(self, name: &ClusterName) -> String {
        let advice = match self {
            Self::Plan => format!("review `quorate plan {name}`, then use --yes"),
            Self::NewCa => "give the clients the new CA, then use --yes".to_owned(),
            Self::Restore | Self::EnableTls => format!("use --confirm {name}"),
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

/// Whether the user has typed `word`. Spaces around it do not matter, but its case does.
pub(crate) fn is_match(answer: &str, word: &str) -> bool {
    answer.trim() == word
}

#[cfg(test)]
mod tests {
    use super::{Confirmation::*, *};

    #[test]
    fn only_the_clusters_name_confirms_a_dangerous_change() {
        let name = "prod".parse().unwrap();
        for asked in [NewCa, Restore, EnableTls, Disposable, Reset { nodes: 3 }] {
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
