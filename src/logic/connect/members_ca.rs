//! Where the members are in a move to a new CA, and what the user has to do next.

use super::client_status::ClientStatus;
use crate::logic::findings::{Diagnosis, Key, found, values, warning};

/// The members' CAs, compared with those in the cluster's folder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MembersCa {
    Current,
    /// They do not have the folder's CA yet.
    Old,
    /// They have the folder's CA, and accept an old one too.
    Both,
    /// They have another CA, and a newer copy of the folder has changed the cluster.
    Unseen,
}

impl MembersCa {
    pub fn is_applied(self) -> bool {
        matches!(self, Self::Current | Self::Both)
    }

    /// An application that is on its way to the new CA comes first: it may still need the old one.
    pub fn findings(self, applications: &[ClientStatus]) -> Vec<Diagnosis> {
        let needs_old_ca =
            |application: &ClientStatus| application.is_moving() || application.needs_new_ca();
        let key = match self {
            // The folder knows nothing about the applications' present files.
            Self::Unseen => return vec![warning(Key::OLDER_FILE, None, values!())],
            _ if applications.iter().any(needs_old_ca) => None,
            Self::Current => None,
            Self::Old => Some(Key::OLD_CA),
            Self::Both => Some(Key::OLD_CA_ACCEPTED),
        };

        let mut findings = self.application_findings(applications);
        findings.extend(key.map(|key| found(key, None, values!())));
        findings
    }

    /// The applications that need new files.
    pub fn application_findings(self, applications: &[ClientStatus]) -> Vec<Diagnosis> {
        applications.iter().filter_map(|status| status.finding(self.is_applied())).collect()
    }
}
