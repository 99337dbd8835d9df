//! The result of a query that not every run makes.

/// Only [`Self::Absent`] shows that a node lacks something.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Answer<T> {
    #[default]
    NotAsked,
    /// The query failed, or timed out.
    Unknown,
    Absent,
    Found(T),
}

impl<T> Answer<T> {
    /// The answer of a query that returns `None` if it fails.
    pub fn or_unknown(value: Option<T>) -> Self {
        value.map_or(Self::Unknown, Self::Found)
    }

    /// The answer of a query that returns `None` if there is nothing to find.
    pub fn or_absent(value: Option<T>) -> Self {
        value.map_or(Self::Absent, Self::Found)
    }

    pub fn found(&self) -> Option<&T> {
        match self {
            Self::Found(value) => Some(value),
            Self::NotAsked | Self::Unknown | Self::Absent => None,
        }
    }

    pub fn found_mut(&mut self) -> Option<&mut T> {
        match self {
            Self::Found(value) => Some(value),
            Self::NotAsked | Self::Unknown | Self::Absent => None,
        }
    }

    pub fn is_found(&self) -> bool {
        self.found().is_some()
    }

    /// The items of a collection, if one was found.
    pub fn items<'a>(&'a self) -> impl Iterator<Item = <&'a T as IntoIterator>::Item>
    where
        &'a T: IntoIterator,
    {
        self.found().into_iter().flatten()
    }
}
