//! Tests of the SSH client against a real local sshd.
//!
//! Needs root, and `scripts/packages sshd`. Some scenarios return a time, for `benches/ssh.rs`.

mod agent;
mod at_once;
mod debug_log;
mod download;
mod floods;
mod host_keys;
mod jump;
mod lines;
mod lockout;
mod login;
mod loss;
mod messages;
mod packages;
mod relay;
mod secrets;
mod setups;
mod sharing;
mod shell;
mod sudo;
mod tunnel;
mod upload;
mod wizard;

// Helpers.
mod authority;
mod client;
mod proxy;
mod security_key;
mod server;
mod site;
mod subprocess;

#[path = "../shared"]
mod shared {
    pub(crate) mod hostile;
    pub(crate) mod link;
    pub(crate) mod port;
    #[expect(dead_code, reason = "each test program uses a part of the driver")]
    pub(crate) mod session;
}
