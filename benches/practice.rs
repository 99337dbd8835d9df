//! Measures building the image, booting five practice machines, and deleting them.
//!
//! Run `cargo bench --bench practice` as root. The image needs network access. With `-- --assert`,
//! it fails if a limit is exceeded.
#![expect(clippy::print_stdout, reason = "the results go to stdout")]

#[path = "terminal/table.rs"]
mod table;

use std::{
    error::Error,
    time::{Duration, Instant},
};

use quorate::{
    cluster::Release,
    runtime::practice::{self, Options},
};

use self::table::Row;

fn main() -> Result<(), Box<dyn Error>> {
    let options = Options {
        dir: "/var/lib/quorate-bench".into(),
        release: Some(Release::Bookworm),
        subnet: Some("198.18.50.0".parse()?),
        ..Options::default()
    };
    let measured = measure(&options);
    if measured.is_err() {
        practice::delete(&options)?;
    }
    table::print(measured?)
}

/// Measures wall-clock seconds. `up` ends when the last machine accepts SSH connections.
fn measure(options: &Options) -> Result<[Row; 3], practice::Error> {
    let started_at = Instant::now();
    practice::up(options, &mut |_| ())?;
    let whole = started_at.elapsed();
    practice::stop(options)?;
    let started_at = Instant::now();
    practice::up(options, &mut |_| ())?;
    let again = started_at.elapsed();
    let started_at = Instant::now();
    practice::delete(options)?;
    let row =
        |what: &str, took: Duration, limit| Row(what.to_owned(), took.as_secs_f64(), limit, "s");
    Ok([
        row("the image, and five machines on it", whole, 90.0),
        row("five machines that answer over SSH, from a built image", again, 6.0),
        row("delete", started_at.elapsed(), 3.0),
    ])
}
