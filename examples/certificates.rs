//! Uses quorate as a library: reads a cluster file, prints the IDs that etcd will give the cluster
//! and its members, and issues their certificates.
//!
//! ```text
//! cargo run --example certificates -- assets/cluster.toml FOLDER
//! ```
#![expect(clippy::print_stdout, reason = "an example")]

use std::{env, error::Error, fs, path::Path, time::SystemTime};

use quorate::{
    cluster::{Cluster, Identity},
    pki::{Pairs, Validity, issue_for},
};

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<_> = env::args().skip(1).collect();
    let [path, folder] = arguments.as_slice() else {
        return Err("usage: certificates CLUSTER-FILE FOLDER".into());
    };

    // Relative paths in a cluster file start at its own folder.
    let base = Path::new(path).parent().unwrap_or(Path::new("."));
    let cluster = Cluster::parse(&fs::read_to_string(path)?, base, env::home_dir().as_deref())?;

    let identity = Identity::predict(&cluster);
    println!("cluster {}: {}", cluster.name, identity.cluster);
    for (name, id) in &identity.members {
        println!("member {name}: {id}");
    }

    let now = SystemTime::UNIX_EPOCH.elapsed()?.as_secs().try_into()?;
    let certificates = issue_for(&cluster, Pairs::Shared, now, Validity::default())?;
    fs::create_dir_all(folder)?;
    for written in certificates.write_set(Path::new(folder))? {
        println!("wrote {}", written.display());
    }
    Ok(())
}
