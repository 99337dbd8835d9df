//! The wizard, from Welcome to the cluster file.

pub(crate) mod access;
pub(crate) mod certificates;
pub(crate) mod clients;
mod current_folder;
pub(crate) mod import;
pub(crate) mod navigation;
pub(crate) mod node_certificates;
pub(crate) mod nodes;
pub(crate) mod purpose;
mod silent_machines;
pub(crate) mod url_logins;
pub(crate) mod welcome;
