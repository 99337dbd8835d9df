//! The one question or headline of a page that asks something.

pub(crate) struct Question {
    pub(crate) title: String,
    pub(crate) detail: String,
}

impl Question {
    pub(crate) fn new(title: impl Into<String>) -> Self {
        Self { title: title.into(), detail: String::new() }
    }

    /// Shows the page's own headline in the question's place.
    pub(crate) fn from_headline() -> Self {
        Self::new("")
    }

    /// Adds a dim line below the question.
    pub(crate) fn detail(self, detail: impl Into<String>) -> Self {
        Self { detail: detail.into(), ..self }
    }
}
