//! What older versions stored still opens. `tests/fixtures/README.md` lists the samples.

#[path = "../shared/isolation.rs"]
mod isolation;
mod json_names;
mod stored;
