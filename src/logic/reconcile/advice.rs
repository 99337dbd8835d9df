//! Adapts a finding's remedy to the run: it suggests a complete command, and never one that has
//! just been tried.

use crate::logic::{
    findings::{ADOPTED_VALUE, AGAIN_VALUE, CONSENTING_VALUE, Diagnosis, FindingId, Fix, Key},
    plan::ChangeKind,
    steps::{Operation, Request},
};

pub struct Advice<'a> {
    /// Names the cluster in a command, quoted for a shell.
    pub cluster: &'a str,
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
        let mut diagnosis = diagnosis.for_cluster(self.cluster);
        // The remedies in the catalog of findings already fit an `up` without flags.
        if *self.request == Request::default() {
            return diagnosis;
        }

        if self.finished.contains(&ChangeKind::Compact) && diagnosis.fixes().contains(&Fix::Compact)
        {
            diagnosis = diagnosis.with_remedy_of(Key::QUOTA_NEEDED);
        }
        // Only `replace` accepts another key for a known host.
        if self.request.operation.replaced().is_some() && diagnosis.is(Key::HOST_KEY_UNKNOWN) {
            diagnosis = diagnosis.with_remedy_of(Key::HOST_KEY_UNKNOWN_REPLACED);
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
        if let Some(id) = rest.consents.adopt {
            diagnosis.values.push((ADOPTED_VALUE.to_owned(), id.to_string()));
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
            || (has(ChangeKind::Restore) && has(ChangeKind::FinishRestore))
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

    fn remedy(operation: Operation, diagnosis: Diagnosis) -> String {
        let advice = Advice { cluster: "../c2", request: &operation.into(), finished: Vec::new() };
        advice.adapt(diagnosis).finding().remedy
    }

    #[test]
    fn a_remedy_names_the_cluster_by_its_argument() {
        for (operation, command) in
            [(Operation::Apply, "quorate up ../c2 --"), (Operation::Recover, "recover ../c2 --")]
        {
            let remedy = remedy(operation, found(Key::OLDER_FILE, None, values!()));
            assert!(remedy.contains(command), "{remedy}");
        }
    }

    #[test]
    fn the_next_command_adopts_the_same_cluster() {
        let mut request = Request::default();
        request.consents.adopt = Some("cdf818194e3a8c32".parse().unwrap());
        let advice = Advice { cluster: "c", request: &request, finished: Vec::new() };
        let remedy = advice.adapt(found(Key::NO_TLS, None, values!())).finding().remedy;
        assert!(remedy.contains("quorate enable-tls c --adopt cdf818194e3a8c32"), "{remedy}");
    }

    #[test]
    fn the_key_of_a_replaced_machine_is_accepted_by_replace() {
        let node = "n2".parse().unwrap();
        let unknown = found(Key::HOST_KEY_UNKNOWN, Some(&node), values!(reason = "", command = ""));
        let remedy = remedy(Operation::Replace(node), unknown);
        assert!(remedy.ends_with("quorate replace n2 ../c2 --accept-new-host-keys"), "{remedy}");
    }
}
