//! Converts what earlier releases have stored to the current formats, where it is read.

pub mod member;
