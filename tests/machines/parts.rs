//! Divides the tests on machines among the parts of `scripts/test --part`, which sets `QUORATE_PART`.
//! Part 1 has the other test programs.

use std::{collections::BTreeSet, env, ops::RangeInclusive};

use libtest_mimic::Trial;

use super::suite;
use crate::{shared::commands::text, support::pool::Test};

/// Only this part has to build the older quorate.
const BASELINE_PART: usize = 2;
/// The ordinary tests are spread over these. Each later part is one test that is marked `.long()`.
const SHARED_PARTS: RangeInclusive<usize> = 3..=14;

/// The tests of the requested part, or else all.
pub(crate) fn select(tests: Vec<Test>) -> Vec<Test> {
    let Ok(requested) = env::var("QUORATE_PART") else { return tests };
    let requested: usize = requested.parse().expect("a part's number");
    assign(tests).filter(|(part, _)| *part == requested).map(|(_, test)| test).collect()
}

/// Gives each test its part.
fn assign(tests: Vec<Test>) -> impl Iterator<Item = (usize, Test)> {
    let mut last_part = *SHARED_PARTS.end();
    tests.into_iter().map(move |test| {
        if test.fixture.is_long {
            last_part += 1;
            (last_part, test)
        } else if test.name.contains("baseline") {
            (BASELINE_PART, test)
        } else {
            (shared_part(&test.name), test)
        }
    })
}

/// Depends on the name alone. Some tests exist only where a program is installed, and parts that run
/// on different computers still have to add up.
fn shared_part(name: &str) -> usize {
    let [high, low, ..] = openssl::sha::sha256(name.as_bytes());
    SHARED_PARTS.start() + usize::from(u16::from_be_bytes([high, low])) % SHARED_PARTS.count()
}

/// Needs no machines, so plain `cargo test` runs it.
pub(crate) fn coverage_test() -> Trial {
    Trial::test("parts::the_scripts_parts_cover_every_test_and_none_is_empty", || {
        let script = text("scripts/test");
        let count = script.lines().find_map(|line| line.strip_prefix("parts="));
        let count: usize = count.expect("the number of parts").parse()?;

        let mut used: BTreeSet<_> = assign(suite::tests()).map(|(part, _)| part).collect();
        used.insert(BASELINE_PART);
        assert_eq!(used, (BASELINE_PART..=count).collect(), "correct `parts` in scripts/test");
        Ok(())
    })
}
