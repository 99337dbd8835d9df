//! Measures the SSH client in the scenarios of `tests/ssh`: how soon it stops, and its round trips.
//!
//! Run `cargo bench --bench ssh` as root, after `scripts/packages sshd`. With `-- --assert`, it fails
//! if a limit is exceeded.
#![expect(clippy::print_stdout, reason = "the results go to stdout")]
#![expect(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    reason = "the scenarios are test code"
)]

#[path = "terminal/quickest.rs"]
mod quickest;
#[path = "terminal/table.rs"]
mod table;

#[expect(dead_code, unused_imports, reason = "a benchmark is compiled without the test functions")]
#[path = "../tests/ssh"]
mod scenarios {
    pub(crate) mod authority;
    pub(crate) mod client;
    pub(crate) mod floods;
    pub(crate) mod lines;
    pub(crate) mod loss;
    pub(crate) mod proxy;
    pub(crate) mod server;
    pub(crate) mod shell;
    pub(crate) mod subprocess;
    pub(crate) mod tunnel;
    pub(crate) mod upload;
}

#[path = "../tests/shared"]
mod shared {
    #[expect(dead_code, reason = "only the slow server is measured")]
    pub(crate) mod hostile;
    pub(crate) mod link;
    pub(crate) mod port;
}

use std::{error::Error, time::Duration};

use openssl::ssl::SslVersion;
use quorate::runtime::ssh::ssh_host::SshHost;

use self::{
    quickest::quickest,
    scenarios::{floods, lines, loss, proxy, server::Server, shell, tunnel, upload},
    table::Row,
};

const SECOND: Duration = Duration::from_secs(1);
/// Long enough that the elapsed time counts round trips.
const ROUND_TRIP: Duration = Duration::from_secs(3);

fn main() -> Result<(), Box<dyn Error>> {
    let server = Server::start();
    let mut rows = stops(&server);
    for (name, version) in [("1.2", SslVersion::TLS1_2), ("1.3", SslVersion::TLS1_3)] {
        let label = format!("20 requests through tunnels, TLS {name}");
        rows.push(quickest(&label, 2 * SECOND, || tunnel::request_through(&server, version)));
    }
    rows.extend(round_trips(&server));
    table::print(rows)
}

fn stops(server: &Server) -> Vec<Row> {
    vec![
        quickest("canceling a login", 2 * SECOND, floods::cancel_slow_login),
        quickest("canceling a script", 2 * SECOND, || lines::cancel_script(server)),
        quickest("canceling an upload that hangs", SECOND, upload::cancel_hanging_upload),
        quickest("a timeout of 0.3 s", 2 * SECOND, || lines::time_out(server, "root")),
        quickest("a timeout of 0.3 s, with sudo", 2 * SECOND, || lines::time_out(server, "bob")),
        // The script and the disconnect each have a timeout of one second.
        quickest("leaving a frozen server", 2 * SECOND, loss::leave_frozen_server),
        quickest("Ctrl-C in a shell", 2 * SECOND, || shell::interrupt_and_close(server).0),
        quickest("closing a shell", SECOND, || shell::interrupt_and_close(server).1),
    ]
}

fn round_trips(server: &Server) -> [Row; 3] {
    let scripts = loss::run_twenty_times(&mut connect_with_latency(server), "true");
    let one = tunnel::request_all(connect_with_latency(server), &[true]);
    let five = tunnel::request_all(connect_with_latency(server), &tunnel::SECOND_OF_FIVE_DOWN);

    let row = |label: &str, time: Duration, limit| {
        Row(label.to_owned(), time.div_duration_f64(ROUND_TRIP), limit, "round trips")
    };
    // Each tunnel takes a round trip to open. All handshakes share one, and so do all requests.
    // Serial handshakes or serial requests would add three. Each limit has one to spare.
    [
        row("20 scripts", scripts, 2.0),
        row("requests to five servers", five, 8.0),
        row("requests to five servers, beyond those to one", five.saturating_sub(one), 5.0),
    ]
}

/// Logs in at full speed, then slows the link down to [`ROUND_TRIP`].
fn connect_with_latency(server: &Server) -> SshHost {
    let (ssh, reply_delay) = proxy::connect_through_link(server);
    *reply_delay.lock().unwrap() = ROUND_TRIP;
    ssh
}
