//! The rule for choosing the tests of the gate.

use libtest_mimic::Trial;

use super::suite;
use crate::shared::commands::text;

/// Needs no machines, so plain `cargo test` runs it.
pub(crate) fn coverage_test() -> Trial {
    Trial::test("gate::every_promise_has_a_test_in_the_gate", || {
        every_promise_has_a_test_in_the_gate();
        Ok(())
    })
}

/// `tests/docs.rs` checks that each promise has a test. If none of them needs machines, all are in
/// the gate anyway.
fn every_promise_has_a_test_in_the_gate() {
    let (promises, tests) = (text("docs/promises.md"), suite::tests());
    let lines = promises.lines();
    let numbers: Vec<_> = lines.filter_map(|line| Some(line.split_once(". **")?.0)).collect();
    assert!(numbers.len() >= 10, "{numbers:?}");
    for number in numbers {
        let prefix = format!("::promise_{number}_");
        let named: Vec<_> = tests.iter().filter(|test| test.name.contains(&prefix)).collect();
        assert!(
            named.is_empty() || named.iter().any(|test| test.fixture.in_gate),
            "add `.gate()` to a test of promise {number} in tests/machines/suite.rs"
        );
    }
}
