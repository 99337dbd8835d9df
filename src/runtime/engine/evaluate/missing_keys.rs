//! Keeps a run from installing a certificate whose key is not on this computer.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    base::words::list,
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, Key, found, values},
        steps::SurveyedNode,
    },
    runtime::engine::config::RunConfig,
};

/// A node that does not answer gets no files, so its own key does not matter.
pub(super) fn finding(
    config: &RunConfig,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> Option<Diagnosis> {
    let node_files = surveys.keys().filter_map(|node| config.vault.files_for(node));
    let keys = node_files.flat_map(|files| {
        let client = files.client.as_ref().map(|client| &client.key);
        let root_user = files.root_user.as_ref().map(|root_user| &root_user.key);
        [Some(&files.key), client, root_user].into_iter().flatten()
    });
    let missing: BTreeSet<_> =
        keys.map(|key| &key.path).filter(|path| config.vault.lacks_key(path)).collect();
    if missing.is_empty() {
        return None;
    }

    let names: Vec<_> =
        missing.iter().map(|path| path.file_name().unwrap_or_default().display()).collect();
    Some(found(Key::KEY_NOT_HERE, None, values!(files = list(&names))))
}
