//! Keeps the snapshots of all test programs in `tests/snapshots`.

/// `insta::assert_snapshot!`, which by itself uses a folder beside the calling file. A snapshot's file
/// name still starts with the caller's module path.
macro_rules! assert_snapshot {
    ($name:expr, $value:expr $(,)?) => {{
        let mut settings = insta::Settings::clone_current();
        settings.set_snapshot_path(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/snapshots"));
        let _guard = settings.bind_to_scope();
        insta::assert_snapshot!($name, $value);
    }};
}

pub(crate) use assert_snapshot;
