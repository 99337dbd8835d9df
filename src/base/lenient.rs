//! Reads a field that a newer version may have filled with a value that this one does not know.

use serde::{Deserialize, Deserializer, de::DeserializeOwned};

/// For `deserialize_with`: an unknown value costs only its field, not the whole record.
pub(crate) fn or_default<'de, D, T>(deserializer: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: DeserializeOwned + Default,
{
    Ok(serde_json::from_value(serde_json::Value::deserialize(deserializer)?).unwrap_or_default())
}
