//! [`Spec`]: the whole cluster file as one value.
//!
//! The type is defined beside its parser, because the public functions of [`crate::cluster::file`]
//! return parts of it. Only this internal module exports it, so it can gain fields.

pub use crate::cluster::{
    application::Application,
    extra_name::ExtraName,
    file::spec::Spec,
    firewall::{FirewallPolicy, Network},
};
