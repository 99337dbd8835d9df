//! The limit on the size of a member's database.

use super::{NodeInputs, configure::env_file};
use crate::{cluster::defaults::QUOTA_FLAG, logic::survey::Facts};

/// etcd's quota unless a setting changes it.
const DEFAULT_QUOTA_BYTES: u64 = 2 << 30;
pub(crate) const QUOTA_VARIABLE: &str = "ETCD_QUOTA_BACKEND_BYTES";

/// Whether the quota in the file leaves room for the database.
pub(crate) fn fits_quota(facts: &Facts, inputs: &NodeInputs, db_bytes: u64) -> bool {
    db_bytes < quota_bytes(facts, inputs) / 10 * 9
}

/// The quota that a member has once the file is applied.
pub(crate) fn quota_bytes(facts: &Facts, inputs: &NodeInputs) -> u64 {
    let in_file = inputs.etcd.setting(QUOTA_FLAG);
    if in_file.is_some() || facts.set_by_file.contains(QUOTA_VARIABLE) {
        parse_quota(in_file.as_deref())
    } else {
        parse_quota(env_file::value(facts, QUOTA_VARIABLE))
    }
}

/// Whether the quota leaves a tenth free.
pub(crate) fn leaves_room(quota: Option<&str>, db_bytes: u64) -> bool {
    db_bytes < parse_quota(quota) / 10 * 9
}

/// A negative quota means unlimited, which is `u64::MAX`.
pub(crate) fn parse_quota(quota: Option<&str>) -> u64 {
    match quota.and_then(|value| value.parse::<i64>().ok()) {
        None | Some(0) => DEFAULT_QUOTA_BYTES,
        Some(bytes) => u64::try_from(bytes).unwrap_or(u64::MAX),
    }
}
