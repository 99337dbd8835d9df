//! Compares `quorate restart` with a loop that restarts each member over `ssh` and waits for its health.
//!
//! Run `cargo bench --bench restart` as root; it needs GNU time, and 3 GB of disk space. With 300 MB
//! of data, the two take turns for `ROUNDS` (7) rounds. With `-- --assert`, it fails above the limit.
#![expect(clippy::print_stdout, reason = "the results go to stdout")]

#[path = "backup/lab.rs"]
mod lab;
#[path = "terminal/table.rs"]
mod table;

use self::{
    lab::{Lab, Result, median, rounds, run, timed},
    table::Row,
};

const RESTART_BY_HAND: &str =
    "systemctl restart etcd && until etcdctl endpoint health; do sleep 0.1; done";

fn main() -> Result<()> {
    table::print(lab::with_cluster(measure)?)
}

fn measure(lab: &Lab<'_>) -> Result<Vec<Row>> {
    lab.fill(1..=300)?;
    let restart_by_hand = |address: &_| run(&mut lab.ssh(*address, RESTART_BY_HAND));
    let mut ratios = Vec::new();
    for _ in 0..rounds()? {
        let by_hand = timed(|| lab.addresses.iter().try_for_each(restart_by_hand))?;
        let restart = timed(|| lab.quorate(&["restart", "--yes"]).map(drop))?;
        println!("The loop takes {by_hand:.2} s, quorate {restart:.2} s.");
        ratios.push(restart / by_hand);
    }
    let ratio = median(ratios.into_iter());
    Ok(vec![Row("300 MB: time of `restart`, as a multiple".to_owned(), ratio, 1.2, "")])
}
