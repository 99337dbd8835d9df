//! Turns the output of programs on a node into actionable findings.
//!
//! This module is pure, and independent of steps and SSH. The known symptoms are listed in
//! `assets/findings/*.toml`, so adding one takes a few lines of data.

pub mod catalogue;
pub mod journal;
mod pattern;

pub use self::{
    catalogue::{Explanation, explain, found, ids, nearest},
    journal::{journal, overheard},
};
