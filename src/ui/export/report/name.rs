//! The student's name in a report whose token has none. The checksums leave its row out.

use super::{
    super::markdown::{escape_markdown, row},
    checksums::BLANK_ROW,
};
use crate::logic::student::Student;

pub fn is_missing(report: &str) -> bool {
    report.contains(&row([BLANK_ROW, ""]))
}

pub fn fill_in(report: &str, student: &Student) -> String {
    let name = escape_markdown(&student.to_string());
    report.replacen(&row([BLANK_ROW, ""]), &row([BLANK_ROW, &name]), 1)
}
