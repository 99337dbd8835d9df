//! Text for the sidebar, which explains a page.

use crate::{
    cluster::quorum,
    ui::screen::kit::{RowWriter, text},
};

pub(crate) fn paragraphs(writer: &mut RowWriter<'_>, lines: &[String]) {
    for line in lines {
        paragraph(writer, line);
    }
}

/// Writes a wrapped paragraph. An indented line is treated as code.
fn paragraph(writer: &mut RowWriter<'_>, line: &str) {
    if line.is_empty() {
        writer.blank();
    } else if line.starts_with("  ") {
        for line in text::wrap_code(line, writer.width()) {
            writer.line(line);
        }
    } else {
        writer.paragraph(line);
    }
}

/// Sidebar text on why a cluster has an odd number of members.
pub(crate) fn quorum_help() -> Vec<String> {
    let mut lines: Vec<String> = vec![
        "Every member has a copy of all data. A write succeeds once more than half of \
         the members have it on disk. That majority is the quorum."
            .to_owned(),
        String::new(),
        "  members   needed   can fail".to_owned(),
    ];
    for n in [1, 3, 4, 5, 7] {
        lines.push(format!("  {n:^7}   {:^6}   {:^8}", quorum(n), n - quorum(n)));
    }
    lines.push(String::new());
    lines.push(
        "Four members can lose only one, the same as three. The fourth just adds a machine that can \
         break."
            .to_owned(),
    );
    lines
}
