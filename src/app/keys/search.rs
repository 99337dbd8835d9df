//! Looks for a folder's missing keys on the nodes, and copies them once the user agrees.

use std::{collections::BTreeMap, path::Path};

use super::{MissingKey, file_name, ignore::place, roles_without_key, stand_in};
use crate::{
    app::{FailedTo, Result, certificates::renewal::Renewal, cluster_file::LoadedCluster},
    base::words::list,
    cluster::{MemberName, Secret},
    pki::{Set, root_user},
    runtime::{
        engine::{Connector, vault::key_gaps::StandIn},
        fetch::installed::{InstalledPair, Inventory, Role, inventory},
    },
};

/// What the nodes have for this folder.
pub(crate) struct KeySearch {
    inventory: Inventory,
    available: Vec<MissingKey>,
    unavailable: Vec<MissingKey>,
    /// The roles for which the nodes' own pair has to stand in.
    borrowed: Vec<Role>,
}

impl KeySearch {
    /// Reads no key.
    pub(crate) fn run(
        loaded: &LoadedCluster,
        missing: &[MissingKey],
        connector: &dyn Connector,
    ) -> Self {
        let inventory = inventory(connector, &loaded.cluster.members);
        let (available, unavailable): (Vec<_>, Vec<_>) = missing.iter().cloned().partition(|key| {
            inventory.pairs.iter().any(|pair| pair.has_key_of(&key.certificate_pem))
        });

        let mut search = Self { inventory, available, unavailable, borrowed: Vec::new() };
        let mut borrowed = roles_without_key(loaded, &search.unavailable);
        borrowed.retain(|role| search.pairs_for(*role).next().is_some());
        search.borrowed = borrowed;
        search
    }

    pub(crate) fn has_offer(&self) -> bool {
        !self.available.is_empty() || !self.borrowed.is_empty()
    }

    pub(crate) fn has_asked_all(&self) -> bool {
        self.inventory.failures.is_empty()
    }

    pub(crate) fn unavailable(&self) -> &[MissingKey] {
        &self.unavailable
    }

    /// Why some keys cannot be copied, in sentences.
    pub(crate) fn obstacles(&self, loaded: &LoadedCluster) -> Vec<String> {
        let mut sentences = self.failures();
        for sentence in self.unavailable.iter().flat_map(|key| self.explain(loaded, key)) {
            if !sentences.contains(&sentence) {
                sentences.push(sentence);
            }
        }
        sentences
    }

    /// One sentence for each reason why nodes with an unavailable key could not be asked.
    fn failures(&self) -> Vec<String> {
        let is_needed = |node: &MemberName| {
            let mut owners = self.unavailable.iter().map(|key| key.pair.owner.as_ref());
            owners.any(|owner| owner.is_none_or(|owner| owner == node))
        };
        let mut by_reason: BTreeMap<String, Vec<&MemberName>> = BTreeMap::new();
        for error in self.inventory.failures.iter().filter(|error| is_needed(&error.node)) {
            by_reason.entry(error.failure.to_string()).or_default().push(&error.node);
        }

        let describe = |(reason, nodes): (String, Vec<_>)| {
            let their = if nodes.len() == 1 { "its" } else { "their" };
            format!("{} could not be asked for {their} keys: {reason}.", list(&nodes))
        };
        by_reason.into_iter().map(describe).collect()
    }

    fn explain(&self, loaded: &LoadedCluster, key: &MissingKey) -> Vec<String> {
        let owner = key.pair.owner.as_ref();
        let should_have = |node: &MemberName| owner.is_none_or(|owner| owner == node);
        let failures = self.inventory.failures.iter().filter(|error| should_have(&error.node));
        let failed = failures.count();
        let expected = if owner.is_some() { 1 } else { loaded.cluster.members.len() };
        if failed == expected {
            return Vec::new();
        }

        let certificate = file_name(&key.pair.certificate);
        let nobody = if failed == 0 { "No node" } else { "No other node" };
        let mut sentences = vec![format!("{nobody} has the key of {certificate}.")];

        let is_other = |pair: &InstalledPair| {
            pair.role == Some(key.pair.role) && should_have(&pair.member.name)
        };
        if self.inventory.pairs.iter().any(is_other) {
            sentences.push(
                "The nodes have another certificate: either a renewal is not installed yet, or this folder is out of date."
                    .to_owned(),
            );
        }
        sentences
    }

    /// Saves the available keys, and gives `loaded` its stand-ins. An old key gets a dated name.
    /// Returns a sentence for each key.
    pub(crate) fn copy(
        &self,
        loaded: &mut LoadedCluster,
        connector: &dyn Connector,
    ) -> Result<Vec<String>> {
        let mut report = Vec::new();
        for missing in &self.available {
            let pairs = self
                .inventory
                .pairs
                .iter()
                .filter(|pair| pair.has_key_of(&missing.certificate_pem));
            if let Some((pair, key)) = fetch_first(pairs, connector)? {
                report.push(save(loaded, Set::default(), missing.path(), key, pair)?);
            }
        }

        for role in &self.borrowed {
            let Some((pair, key)) = fetch_first(self.pairs_for(*role), connector)? else {
                continue;
            };
            let certificate = String::from_utf8_lossy(&pair.certificate).into_owned();
            stand_in::set(loaded, *role, StandIn { certificate, key });
            report.push(format!(
                "Connecting with {} from {}, which is not saved.",
                pair.key_path, pair.member.name
            ));
        }
        Ok(report)
    }

    /// Saves the root user's pair, if only the nodes have one. Older imports have left it out.
    pub(crate) fn copy_root_user(
        &self,
        loaded: &LoadedCluster,
        connector: &dyn Connector,
    ) -> Result<Option<String>> {
        if !lacks_root_user(loaded) {
            return Ok(None);
        }
        let Some((pair, key)) = fetch_first(self.pairs_for(Role::RootUser), connector)? else {
            return Ok(None);
        };

        let [certificate, path] = root_user::pair(&loaded.cluster);
        let (_, name) = place(loaded, &certificate);
        save(loaded, Set::default().with(&name, pair.certificate.clone()), &path, key, pair)
            .map(Some)
    }

    /// The best first. Until a CA for clients is installed, the members' pair serves them too.
    fn pairs_for(&self, role: Role) -> impl Iterator<Item = &InstalledPair> {
        let roles = [role].into_iter().chain((role == Role::Client).then_some(Role::Member));
        roles.flat_map(|role| {
            self.inventory.pairs.iter().filter(move |pair| pair.role == Some(role))
        })
    }
}

pub(crate) fn lacks_root_user(loaded: &LoadedCluster) -> bool {
    let [certificate, _] = root_user::pair(&loaded.cluster);
    !certificate.exists()
}

/// Fails only if all of the `pairs` do.
fn fetch_first<'a>(
    pairs: impl Iterator<Item = &'a InstalledPair>,
    connector: &dyn Connector,
) -> Result<Option<(&'a InstalledPair, Secret)>> {
    let mut result = Ok(None);
    for pair in pairs {
        result = pair.fetch_key(connector).map(|key| Some((pair, key)));
        if result.is_ok() {
            break;
        }
    }
    result.failed_to("copy a key")
}

/// Writes the key to `path`, along with the `other_files`.
fn save(
    loaded: &LoadedCluster,
    other_files: Set,
    path: &Path,
    key: Secret,
    source: &InstalledPair,
) -> Result<String> {
    let (folder, name) = place(loaded, path);
    let written = Renewal::of(folder, other_files.with_key(&name, key)).write();
    let written = written.failed_to(format!("save {}", path.display()))?;

    let old =
        written.moved_aside().pop().map(|old| format!(" The old key is now {}.", file_name(&old)));
    Ok(format!("Copied {name} from {}.{}", source.member.name, old.unwrap_or_default()))
}
