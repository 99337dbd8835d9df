//! Compares `quorate backup` with `etcdctl endpoint hashkv` and `snapshot save` over `ssh`, and measures quorate's memory.
//!
//! Run `cargo bench --bench backup` as root; it needs GNU time, and 15 times the database in disk space.
//! At each of `SIZES_MB` (300; a list with commas), the two take turns for `ROUNDS` (7) rounds.
//! With `-- --assert`, it fails if a limit is exceeded.
#![expect(clippy::print_stdout, reason = "the results go to stdout")]

mod lab;
#[path = "../terminal/table.rs"]
mod table;

use std::{env, fs};

use self::{
    lab::{Lab, Result, median, rounds, run, timed},
    table::Row,
};

/// The members' hashes have to agree, as for quorate. etcdctl cannot write to its standard output.
const SAVE_BY_HAND: &str = "f=/var/tmp/copy.db; \
    hashes=$(etcdctl --command-timeout 1h endpoint hashkv --cluster) && \
    [ $(echo \"$hashes\" | cut -d , -f 2 | sort -u | wc -l) = 1 ] && \
    etcdctl --command-timeout 1h snapshot save $f >&2 && cat $f && rm $f";

fn main() -> Result<()> {
    table::print(lab::with_cluster(measure)?)
}

fn measure(lab: &Lab<'_>) -> Result<Vec<Row>> {
    let copy = lab.dir.join("copy.db");
    let (mut rows, mut filled_mb) = (Vec::new(), 0);
    for size_mb in env::var("SIZES_MB").unwrap_or("300".to_owned()).split(',') {
        let size_mb: u32 = size_mb.parse()?;
        lab.fill(filled_mb + 1..=size_mb)?;
        filled_mb = size_mb;
        let (mut times, mut backup_mb) = (Vec::new(), 0.0_f64);
        for _ in 0..rounds()? {
            let file = fs::File::create(&copy)?;
            let by_hand = timed(|| run(lab.ssh(lab.addresses[0], SAVE_BY_HAND).stdout(file)))?;
            let backup =
                timed(|| lab.quorate(&["backup"]).map(|mb| backup_mb = backup_mb.max(mb)))?;
            println!("{size_mb} MB: etcdctl over ssh takes {by_hand:.2} s, quorate {backup:.2} s.");
            times.push((by_hand, backup));
            fs::remove_dir_all(lab.dir.join("backups"))?;
        }
        let restore_mb =
            lab.quorate(&["restore", &copy.to_string_lossy(), "--confirm", "practice"])?;
        rows.extend([
            Row(
                format!("{size_mb} MB: time of `backup`, as a multiple"),
                median(times.iter().map(|(by_hand, backup)| backup / by_hand)),
                1.2,
                "",
            ),
            Row(format!("{size_mb} MB: memory of `backup`"), backup_mb, 50.0, "MB"),
            Row(format!("{size_mb} MB: memory of `restore`"), restore_mb, 50.0, "MB"),
        ]);
    }
    Ok(rows)
}
