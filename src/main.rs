//! The quorate binary: parses the command line, runs the command, and prints any error.

use std::{
    io::{self, Write},
    process::ExitCode,
};

use quorate::cli;

fn main() -> ExitCode {
    // The first call into OpenSSL decides whether it frees its locks at exit, which crashes any
    // thread that still uses them. `init` passes OPENSSL_INIT_NO_ATEXIT; `openssl::sha` skips `init`.
    openssl::init();

    // Only panics print a backtrace. With RUST_BACKTRACE set, the hook for errors would spend a
    // third of a second on resolving one for each error.
    let (panic_hook, _) = color_eyre::config::HookBuilder::default().into_hooks();
    panic_hook.install();

    match cli::run(cli::parse()) {
        Ok(exit) => exit.into(),
        Err(error) => {
            // If standard error is closed, the exit code still reports the failure.
            let _ = writeln!(io::stderr(), "{}", cli::message_for(&error));
            cli::exit_code_for(&error).into()
        }
    }
}
