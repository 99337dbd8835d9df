//! A cluster's defaults as one line of words, such as `compaction=1 peer-names=localhost`.
//!
//! This is a stored format. Unknown words are ignored.

use std::fmt;

use itertools::Itertools;

use super::{CorruptionCheck, Defaults};

impl Defaults {
    /// Parses a record. Its values end up in the nodes' settings, so any that is malformed is left out.
    pub fn parse(record: &str) -> Self {
        let mut defaults = Self::default();
        for word in record.split_whitespace().filter_map(|word| word.split_once('=')) {
            match word {
                ("compaction", hours) => defaults.compaction_hours = hours.parse().ok(),
                ("corruption-check", "flag") => {
                    defaults.corruption_check = Some(CorruptionCheck::Flag);
                }
                ("corruption-check", "gate") => {
                    defaults.corruption_check = Some(CorruptionCheck::Gate);
                }
                ("peer-names", names) => {
                    let names = names.split(',').filter(|name| is_host(name));
                    defaults.peer_names = names.map(str::to_owned).collect();
                }
                ("quota", bytes) => defaults.quota_bytes = bytes.parse().ok(),
                ("client-ca", "separate") => defaults.has_client_ca = true,
                _ => {}
            }
        }
        defaults
    }
}

fn is_host(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || ".:-_".contains(c))
}

impl fmt::Display for Defaults {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { compaction_hours, corruption_check, peer_names, quota_bytes, has_client_ca } =
            self;
        let words = [
            compaction_hours.map(|hours| format!("compaction={hours}")),
            corruption_check.map(|check| match check {
                CorruptionCheck::Flag => "corruption-check=flag".to_owned(),
                CorruptionCheck::Gate => "corruption-check=gate".to_owned(),
            }),
            (!peer_names.is_empty()).then(|| format!("peer-names={}", self.peer_name_list())),
            quota_bytes.map(|bytes| format!("quota={bytes}")),
            has_client_ca.then(|| "client-ca=separate".to_owned()),
        ];
        f.write_str(&words.into_iter().flatten().join(" "))
    }
}
