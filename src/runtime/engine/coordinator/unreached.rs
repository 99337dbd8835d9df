//! Words the advice for a node that does not answer. That depends on whether any other node does.

use std::mem;

use super::Coordinator;
use crate::{
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, Key},
        record::Event,
        run_view::node::Link,
    },
};

impl Coordinator {
    /// Emits an event from another thread, unless it has to wait for [`Self::report_unreached`].
    pub(super) fn forward_or_hold(&mut self, event: Event) {
        match event {
            Event::Found { finding } if is_unanswered(&finding.diagnosis) => {
                self.unreached.push(finding.diagnosis);
                self.report_unreached();
            }
            _ => self.forward_event(event),
        }
    }

    /// Reports the nodes that do not answer, once another login has worked or all have ended.
    pub(super) fn report_unreached(&mut self) {
        let has_login = self.state.nodes.iter().any(|node| matches!(node.link, Link::Up { .. }));
        if self.unreached.is_empty() || (!has_login && self.is_any_node_busy()) {
            return;
        }

        let unreached = mem::take(&mut self.unreached);
        // If no member of a cluster answers, nothing suggests that one of its machines is gone.
        let is_cut_off = self.config.known_cluster().is_some() && self.are_all_among(&unreached);
        for found in unreached {
            self.emit(if is_cut_off { found.with_remedy_of(Key::NO_WAY_IN_ALL) } else { found });
        }
    }

    /// Counts the earlier reports too, because the user retries one node at a time.
    fn are_all_among(&self, unreached: &[Diagnosis]) -> bool {
        let earlier = self.state.diagnoses();
        let is_unreached = |name: &MemberName| {
            let mut all = unreached.iter().chain(&earlier);
            all.any(|found| is_unanswered(found) && found.node.as_ref() == Some(name))
        };
        self.run.nodes.keys().all(is_unreached)
    }
}

/// The variants of this finding know a more specific cause.
fn is_unanswered(found: &Diagnosis) -> bool {
    let key: Key = Key::NO_WAY_IN;
    found.key == key.as_str()
}
