//! Both directions in one table: a working cluster stays green, and a harm does not.

mod world;

use self::world::{Folder, Login, World};
use super::*;
use crate::logic::findings::Tag;

/// A situation, and what `status` makes of it: `.` is nothing, `n` a note, and `W` exit code 4 or 1.
/// The cells are a current folder with and without sudo, and then the same for an older one.
type Row = (&'static str, &'static str, fn(&mut World));

const WORKING: &[Row] = &[
    ("..nn", "nothing", |_| {}),
    ("..nn", "a new setting", |w| w.run(|file| file.set("snapshot-count", "30000"))),
    ("..nn", "a removed setting", |w| w.run(|file| file.unset("auto-compaction-retention"))),
    ("..nn", "an upgrade", |w| w.run(|file| file.version = "3.6.18")),
    ("..nn", "another backup schedule", |w| w.run(|file| file.schedule = "weekly")),
    ("..nn", "two more members", |w| w.run(|file| file.members = vec![1, 2, 3, 4, 5])),
    ("..nn", "a replaced member", |w| w.run(|file| file.members = vec![2, 3, 4])),
    ("..nn", "two members instead of three", |w| w.run(|file| file.members = vec![1, 2])),
    ("..nn", "an application that has moved", |w| w.run(|file| file.clients = vec!["10.0.1.2"])),
    ("nnnn", "certificates from another tool", |w| w.renew_elsewhere()),
    ("..nn", "a setting of the user's own", |w| w.edit(&[2], "log-level", "warn")),
    ("..nn", "the team's own firewall rule", |w| w.replace_rules("10.0.1.0/24")),
];

const HARMED: &[Row] = &[
    ("WWWW", "a member is down", |w| w.stop(&[3])),
    ("WWWW", "the quorum is lost", |w| w.stop(&[2, 3])),
    ("WWWW", "the database is at 91%", |w| w.db_bytes = 910),
    ("WWWW", "a disk is full", |w| w.node(2).free_kib = 0),
    ("WWWW", "the certificates expire", |w| w.days_left = 10),
    ("WWWW", "a setting is edited on one node", |w| w.edit(&[2], "max-wals", "9")),
    ("W.nn", "an edit waits for a restart", |w| w.node(2).needs_restart = true),
    ("WWWW", "a run has left a change for later", |w| w.leave_unapplied("max-wals", "9")),
    ("Wnnn", "a setting is edited on all nodes", |w| w.edit(&[1, 2, 3], "max-wals", "9")),
    ("Wnnn", "all nodes have a value that etcd refuses", |w| {
        w.edit(&[1, 2, 3], "auto-compaction-retention", "7d");
    }),
    ("Wnnn", "etcdctl has removed a member", |w| w.remove(&[3])),
    ("Wnnn", "etcdctl has removed two of three", |w| w.remove(&[2, 3])),
    ("Wnnn", "etcdctl has removed one of five", |w| {
        w.run(|file| file.members = vec![1, 2, 3, 4, 5]);
        w.remove(&[2]);
    }),
    ("Wnnn", "etcdctl has added a member", |w| w.add(4)),
    ("W.nn", "the application's rule is deleted", |w| w.replace_rules("")),
    ("W.nn", "the application's rule names another machine", |w| w.replace_rules("10.0.9.9")),
];

fn verdict(world: &World, login: Login) -> char {
    let (status, findings) = world.status(login);
    if status.health() != Health::Healthy || findings.iter().any(|f| !f.has_tag(Tag::Informational))
    {
        'W'
    } else if findings.is_empty() {
        '.'
    } else {
        'n'
    }
}

#[test]
fn status_gives_these_results() {
    let mut wrong = Vec::new();
    for (expected, name, situation) in WORKING.iter().chain(HARMED) {
        let mut cells = String::new();
        for folder in [Folder::Current, Folder::Older] {
            let mut world = World::new(folder);
            situation(&mut world);
            cells.extend([Login::Sudo, Login::Plain].map(|login| verdict(&world, login)));
        }
        if cells != *expected {
            wrong.push(format!("{name}: {cells}, not {expected}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}
