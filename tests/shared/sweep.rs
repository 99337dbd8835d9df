//! Sweeps try every size, moment or pair. `scripts/test --all` runs them in full, and other runs take a sample.

/// A prime, so that the sample does not keep hitting the same column of a grid.
const SAMPLE_STEP: usize = 7;

pub(crate) fn is_full() -> bool {
    std::env::var_os("QUORATE_FULL_SWEEPS").is_some()
}

/// All `cases`, or a sample that starts with the first.
pub(crate) fn sweep<T>(cases: impl IntoIterator<Item = T>) -> impl Iterator<Item = T> {
    cases.into_iter().step_by(if is_full() { 1 } else { SAMPLE_STEP })
}
