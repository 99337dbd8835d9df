//! The keys of the catalog and their values, as types.
//!
//! `build/findings.rs` generates a constant for each entry and variant in `assets/findings`. The constant
//! exists only for values that fill its placeholders, so a complete finding compiles:
//!
//! ```
//! use quorate::logic::findings::{Key, found, values};
//! found(Key::EDIT_NOT_SAVED, None, values!(reason = "the disk is full"));
//! ```
//!
//! A misspelled key does not:
//!
//! ```compile_fail,E0599
//! use quorate::logic::findings::{Key, found, values};
//! found(Key::EDIT_NOT_SAFED, None, values!(reason = "the disk is full"));
//! ```
//!
//! Nor does a missing value:
//!
//! ```compile_fail,E0277
//! use quorate::logic::findings::{Key, found, values};
//! found(Key::EDIT_NOT_SAVED, None, values!(file = "cluster.toml"));
//! ```

use std::marker::PhantomData;

/// An entry of the catalog, or a variant of it: `Key::NO_ANSWER_FAILED` is `no-answer/failed`.
///
/// `V` records which placeholders the caller fills, and the compiler infers it from `values!`. A
/// function that chooses a key names the values that it needs:
/// `fn choose<V: Has<placeholder::reason>>() -> Key<V>`. A plain `Key` checks no values: it
/// is for comparing, and for borrowing a remedy.
pub struct Key<V = AnyValues>(&'static str, PhantomData<V>);

/// A variant with `combines = true`, which can be added to any key of its entry.
pub struct Variant<V = AnyValues>(&'static str, PhantomData<V>);

/// The values of a finding's placeholders. [`values!`](super::values) makes them.
pub struct Values<V>(Vec<(String, String)>, PhantomData<V>);

/// The `V` of a key that is not worded.
pub enum AnyValues {}

/// A `{name}` in the catalog. The module [`placeholder`] has a type for each.
pub trait Placeholder {
    const NAME: &'static str;
}

/// The values include one for the placeholder `P`.
#[diagnostic::on_unimplemented(
    message = "this finding needs a value for `{P}`",
    note = "add it to `values!(…)`"
)]
pub trait Has<P> {}

impl<P> Has<P> for AnyValues {}

/// Gives placeholders their values: `values!(dir = path.display(), reason = error)`.
#[doc(hidden)]
#[macro_export]
macro_rules! finding_values {
    ($($name:ident = $value:expr),* $(,)?) => {{
        struct Given;
        $(impl $crate::logic::findings::Has<$crate::logic::findings::placeholder::$name> for Given {})*
        $crate::logic::findings::Values::<Given>::default()
            $(.with($crate::logic::findings::placeholder::$name, &$value))*
    }};
}

impl<V> Key<V> {
    /// The key as the run log stores it.
    pub const fn as_str(self) -> &'static str {
        self.0
    }
}

impl<V> Variant<V> {
    pub const fn as_str(self) -> &'static str {
        self.0
    }
}

impl<V> Values<V> {
    /// Adds a value. Only [`values!`](super::values) makes it known to the compiler.
    #[must_use]
    pub fn with<P: Placeholder>(mut self, _: P, value: &dyn std::fmt::Display) -> Self {
        self.0.push((P::NAME.to_owned(), value.to_string()));
        self
    }

    pub(super) fn into_pairs(self) -> Vec<(String, String)> {
        self.0
    }
}

// Deriving these would demand the same traits of `V`.
impl<V> Default for Values<V> {
    fn default() -> Self {
        Self(Vec::new(), PhantomData)
    }
}

impl<V> Clone for Key<V> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<V> Copy for Key<V> {}

/// A public [`Finding`](crate::logic::findings::Finding) has its ID as text.
impl PartialEq<FindingId> for String {
    fn eq(&self, id: &FindingId) -> bool {
        self == id.as_str()
    }
}

impl PartialEq<FindingId> for &str {
    fn eq(&self, id: &FindingId) -> bool {
        *self == id.as_str()
    }
}

impl FindingId {
    /// `None` for an ID from a newer version's log.
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|id| text == *id)
    }
}

include!(concat!(env!("OUT_DIR"), "/findings.rs"));
