//! The catalog of findings, the matching of log lines against it, and the decision what to report.
//!
//! This module is pure, and independent of steps and SSH. Each finding is a `[[finding]]` entry in
//! `assets/findings/*.toml`. The files are named by subject, and the build finds a new one itself.
//!
//! - `says`, `cause`, `means` and `remedy` describe the problem. `quorate explain` prints them, and
//!   they are reported when a log line matches one of the `patterns`, and contains nothing from
//!   the optional list `unless`. An entry with patterns needs a place in `findings/match_order.rs`.
//! - A pattern is text with `{captures}`. The entry's messages may use them, and `{node}`.
//! - `[finding.report]` optionally overrides `says`, `cause` or `remedy` for [`found`], usually to
//!   add details that only the caller knows.
//! - `[finding.variants.NAME]` overrides them again for a special case, selected as `ID/NAME`.
//!   With `combines = true`, it applies on top of another variant: `path/inbound/refused`.
//! - The program's decisions read keys, values, `tags` and `fixes`, so any sentence can be reworded.
//!   `{fix}` is the first fix's command. A variant can override `fixes`.
//! - `conditional_fixes` are the remedy's other commands, which help only once the user has done or
//!   decided something. They belong to the `remedy` beside them.
//! - `remedy_of = "ID"` or `"ID/NAME"` takes the place of a `remedy`, and borrows that entry's, with
//!   its `fixes`. Findings that share a remedy are one problem, which a run reports once for a node.
//! - Each `quorate` command in a remedy has `{cluster_name}`: see [`Diagnosis::for_cluster`].
//! - `plural` is the headline for several nodes or applications, which [`decide()`] puts into one
//!   finding. It belongs to the `says` beside it.
//! - `steps` has the remedy's commands once more, as a [`ManualStep`] each.
//! - `short` is the headline for a row that already names the node.
//! - `explains` lists the findings that this entry or variant hides, if it is at least as severe:
//!   `[{ findings = ["ID", "ID/NAME"], on = "node", during = ["preflight"] }]`. `on` is `node` or
//!   `cluster`. `during` takes `preflight`, `verdict`, `status` and `status-in-run`.
//! - `applies_to` lists the commands that report the finding in their first look at the cluster. It
//!   defaults to `["up", "check", "status"]`, and can have `reset`.
//!
//! Code names an entry by its [`Key`] or [`FindingId`], which the compiler checks. A check makes a
//! [`Diagnosis`] with [`found`], [`warning`] or [`blocker`], and cannot change its severity later.
//! [`decide()`] turns the checks' results into [`Findings`], which are read-only.

pub mod catalog;
mod decide;
pub mod diagnosis;
mod finding;
mod fix;
pub mod journal;
mod keep;
mod key;
mod manual_step;
mod match_order;
mod pattern;
pub mod shell;
mod summary;

pub use self::{
    catalog::{Command, Explanation, Tag, explain, has_tag, ids, is_fault, nearest},
    decide::{
        Detected, Findings, LostQuorum, Obstacle, Occasion, Preflight, Progress, Screen, Source,
        Verdict, decide, resolve,
    },
    diagnosis::{
        ADOPTED_VALUE, AGAIN_VALUE, CONSENTING_VALUE, Diagnosis, Lead, Level, UNKNOWN_CLUSTER,
        Wording, blocker, found, warning,
    },
    finding::{Finding, Severity},
    fix::{Fix, FixKind},
    journal::{journal, scan_terminal},
    keep::{Keep, KeptSettings, KeptVersion},
    key::{FindingId, Has, Key, Placeholder, Values, Variant, placeholder},
    manual_step::ManualStep,
    summary::FindingSummary,
};
pub use crate::finding_values as values;
