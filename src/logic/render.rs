//! Renders a plan or a cluster for use elsewhere: as text, as a shell script, or for Puppet.

pub mod plan_text;
pub mod puppet;
mod secret_settings;
pub mod shell_script;
pub(crate) mod ssh_arguments;
