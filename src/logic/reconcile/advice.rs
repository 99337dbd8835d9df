//! Adapts a finding's remedy to the run: it suggests a complete command, and never one that has
//! just been tried.

use crate::{
    cluster::ClusterName,
    logic::{
        findings::{AGAIN_VALUE, CONSENTING_VALUE, Diagnosis, FindingId, Fix, Key},
        plan::ChangeKind,
        steps::{Operation, Request},
    },
};

pub struct Advice<'a> {
    pub cluster: &'a ClusterName,
    pub request: &'a Request,
    /// The changes that the run has finished.
    pub finished: Vec<ChangeKind>,
}

impl Advice<'_> {
    /// The command that continues the run.
    pub fn command(&self) -> String {
        self.remaining().command(self.cluster)
    }

    pub fn adapt(&self, diagnosis: Diagnosis) -> Diagnosis {
        let mut diagnosis = diagnosis.for_cluster(self.cluster.as_str());
        // The remedies in the catalog of findings already fit an `up` without flags.
        if *self.request == Request::default() {
            return diagnosis;
        }
        if self.finished.contains(&ChangeKind::Compact) && diagnosis.fixes().contains(&Fix::Compact)
        {
            diagnosis = diagnosis.with_remedy_of(Key::QUOTA_NEEDED);
        }
        let mut rest = self.remaining();
        // This finding names every member whose data differs. Earlier `--move-aside` consents are
        // dropped, because the other members' data must stay.
        if diagnosis.id() == FindingId::DataDiffers {
            rest.consents.move_aside.clear();
        }
        let consenting = if rest.operation.takes_consents() { &rest } else { &Request::default() };
        for (name, request) in [(AGAIN_VALUE, &rest), (CONSENTING_VALUE, consenting)] {
            diagnosis.values.push((name.to_owned(), request.command(self.cluster)));
        }
        diagnosis
    }

    /// The request that continues the run. A finished recovery, restore or move to TLS continues as
    /// `up`: a second recovery would be refused, and a second restore would lose the writes since
    /// the first.
    fn remaining(&self) -> Request {
        let has = |kind| self.finished.contains(&kind);
        let mut request = self.request.clone();
        if has(ChangeKind::ContinueAlone)
            || has(ChangeKind::FinishTlsMove)
            || has(ChangeKind::Restore) && has(ChangeKind::FinishRestore)
        {
            request.operation = Operation::Apply;
        }
        request
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::findings::{found, values};

    #[test]
    fn a_remedy_names_the_cluster() {
        let cluster = "pg".parse().unwrap();
        let request = Request::default();
        let advice = Advice { cluster: &cluster, request: &request, finished: Vec::new() };
        let remedy = |diagnosis: Diagnosis| diagnosis.finding().remedy;
        assert!(
            remedy(advice.adapt(found(Key::OLDER_FILE, None, values!())))
                .contains("quorate up pg --")
        );
        let by_path = found(Key::OLDER_FILE, None, values!(name = cluster)).for_cluster("../c2");
        assert!(remedy(by_path).contains("quorate up ../c2 --"));
    }
}
