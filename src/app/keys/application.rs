//! Lets `status` connect with a certificate from `quorate connect`, in a folder that has no key.

use std::path::PathBuf;

use super::{missing, roles_without_key, stand_in};
use crate::{
    app::cluster_file::LoadedCluster,
    cluster::application::Application,
    logic::connect::Client,
    runtime::{fetch::installed::Role, history::connections},
};

/// Takes the first valid pair, if the folder needs one and has one.
pub(crate) fn borrow(loaded: &mut LoadedCluster) {
    let needed = roles_without_key(loaded, &missing(loaded));
    if needed.is_empty() {
        return;
    }

    let now_unix = jiff::Timestamp::now().as_second();
    let found = places(loaded).into_iter().find_map(|(folder, client)| {
        let [certificate, key] =
            ["crt", "key"].map(|end| folder.join(format!("{}.{end}", client.file_stem())));
        let (pair, end_unix) = stand_in::read(loaded, Role::Client, &certificate, &key)?;
        (end_unix > now_unix).then_some(pair)
    });
    if let Some(pair) = found {
        for role in needed {
            stand_in::set(loaded, role, pair.clone());
        }
    }
}

/// The subfolders that are named after a kind of application, and then the folders that
/// `cluster.clients` records.
fn places(loaded: &LoadedCluster) -> Vec<(PathBuf, Client)> {
    let subfolders = Application::all().map(|kind| (loaded.dir().join(kind.id()), kind.into()));
    // `status` reports a list that cannot be read.
    let recorded = connections::read(&loaded.file).unwrap_or_default();
    subfolders.chain(recorded.into_iter().map(|entry| (entry.folder, entry.client))).collect()
}
