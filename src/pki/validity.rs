//! How long a new certificate lasts.

/// Ten years, because replacing a root CA affects every node at once.
const CA_DAYS: u32 = 3653;

/// How long a new certificate lasts. None outlasts its CA.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Validity {
    /// Nothing renews a certificate by itself, so an earlier end would only be an outage with a date.
    /// A leaked key needs a new CA either way.
    #[default]
    AsLongAsCa,
    Days(u32),
}

impl Validity {
    /// The days of a new CA that is to sign such certificates.
    pub(super) fn of_new_ca(self) -> u32 {
        match self {
            Self::AsLongAsCa => CA_DAYS,
            Self::Days(days) => days.max(CA_DAYS),
        }
    }
}

impl From<u32> for Validity {
    fn from(days: u32) -> Self {
        Self::Days(days)
    }
}

/// The value of `--days`.
impl From<Option<u32>> for Validity {
    fn from(days: Option<u32>) -> Self {
        days.map_or_default(Self::Days)
    }
}
