//! Counts the programs that each command starts on a node. Unlike a time, that hardly depends on the load.

use crate::{
    speed,
    support::{lab::Lab, trace::Trace},
};

/// The label, the command and the limit, in the order in which they run.
const COMMANDS: [(&str, &str, u32); 6] = [
    ("the first `up`", "up", 140),
    ("a second `up`", "up", 60),
    ("`status`", "status", 25),
    ("`check`", "check", 80),
    ("`backup`", "backup", 170),
    ("`restart`", "restart", 400),
];

pub(crate) fn each_command_starts_few_programs_on_a_node(lab: &Lab) {
    let nodes = lab.nodes();
    let traces: Vec<_> = nodes.iter().map(|node| Trace::start(lab, node)).collect();
    for (label, command, limit) in COMMANDS {
        let counts = Trace::count_each(&traces, || {
            lab.quorate(&[command, &lab.file(), "--plain", "--yes"]).assert_exit(0);
        });
        println!("{label}: {counts:?}");
        let most = counts.into_iter().max().expect("a node");
        speed::record_count(&format!("{label}, on the busiest node"), most, limit);
    }
}
