//! How etcd's settings are read from a node, and which of them quorate manages.

use std::{collections::BTreeSet, sync::LazyLock};

/// Defines `read_settings FILE`, which prints the `ETCD_` settings as systemd parses them
/// (systemd.exec(5), `EnvironmentFile=`): quotes are stripped, continued lines are joined, and the
/// last value wins.
pub const READ_SETTINGS: &str = include_str!("read_settings.sh");

/// Starts the comment that lists the keys from `[etcd.settings]`. The list tells a key that was
/// later removed from the cluster file apart from one that the user added on the node.
pub const KEY_LIST_PREFIX: &str = "# Set by the cluster file:";

/// Starts the comment that lists the managed keys whose values a takeover has left to the user.
pub const KEPT_LIST_PREFIX: &str = "# Kept for the clients from before the takeover:";

/// Starts the comment that records the cluster's defaults.
pub const DEFAULTS_PREFIX: &str = "# Defaults of this cluster:";

/// Parses the variable names from a line with one of these prefixes.
pub(crate) fn parse_key_list(line: &str) -> BTreeSet<String> {
    let is_name_char = |c: char| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_';
    let names =
        line.split(' ').filter(|word| word.starts_with("ETCD_") && word.chars().all(is_name_char));
    names.map(str::to_owned).collect()
}

/// Matches the settings that quorate manages: those it writes, and those it removes because etcd
/// would ignore the file or drop the other members at its next start. The rest belong to the user.
pub(crate) const MANAGED_PATTERN: &str = "ETCD_(NAME|DATA_DIR|LISTEN_(PEER|CLIENT)_URLS|ADVERTISE_CLIENT_URLS\
                    |INITIAL_(ADVERTISE_PEER_URLS|CLUSTER|CLUSTER_STATE|CLUSTER_TOKEN)\
                    |(PEER_)?(CERT_FILE|KEY_FILE|CLIENT_CERT_AUTH|TRUSTED_CA_FILE)\
                    |FORCE_NEW_CLUSTER|CONFIG_FILE|DISCOVERY|DISCOVERY_SRV)";

/// Whether a variable matches [`MANAGED_PATTERN`] or is a bootstrap setting.
pub(crate) fn is_managed(variable: &str) -> bool {
    static NAMES: LazyLock<BTreeSet<String>> = LazyLock::new(|| expand(MANAGED_PATTERN));
    NAMES.contains(variable) || is_bootstrap_setting(variable)
}

/// Whether etcd reads the setting only when it starts without data.
pub(crate) fn is_bootstrap_setting(key: &str) -> bool {
    key.starts_with("ETCD_INITIAL_CLUSTER") || key.starts_with("ETCD_DISCOVERY")
}

/// Lists the strings that a regular expression matches. Supports only `(a|b)` and `(a)?`.
pub(crate) fn expand(pattern: &str) -> BTreeSet<String> {
    let innermost =
        pattern.split_once(')').and_then(|(head, tail)| Some((head.rsplit_once('(')?, tail)));
    let Some(((prefix, group), tail)) = innermost else { return [pattern.to_owned()].into() };
    let choices = group.split('|').chain(tail.starts_with('?').then_some(""));
    let suffix = tail.trim_start_matches('?');
    choices.flat_map(|choice| expand(&format!("{prefix}{choice}{suffix}"))).collect()
}
