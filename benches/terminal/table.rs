//! Prints benchmark results next to their limits.

use std::{env, error::Error};

/// A result: label, measured value, limit and unit.
pub(crate) struct Row(pub(crate) String, pub(crate) f64, pub(crate) f64, pub(crate) &'static str);

/// Prints the table. With `--assert`, fails if a limit is exceeded.
pub(crate) fn print(rows: impl IntoIterator<Item = Row>) -> Result<(), Box<dyn Error>> {
    println!("| | measured | limit |\n|---|---|---|");
    let mut missed = Vec::new();
    for Row(label, value, limit, unit) in rows {
        println!("| {label} | {value:.2} {unit} | {limit} {unit} |");
        if value > limit {
            missed.push(label);
        }
    }
    if env::args().any(|arg| arg == "--assert") && !missed.is_empty() {
        return Err(format!("missed: {}", missed.join("; ")).into());
    }
    Ok(())
}
