//! Builds Markdown safely from untrusted text.

use std::fmt::Write;

use pulldown_cmark::{Event, Options, Parser};

/// Escapes Markdown and HTML syntax.
pub(crate) fn escape_markdown(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for ch in text.chars() {
        match ch {
            '\\' | '`' | '*' | '_' | '<' | '>' | '[' | ']' | '|' | '#' | '&' | '~' => {
                escaped.push('\\');
                escaped.push(ch);
            }
            ch if ch.is_control() => escaped.push(' '),
            ch => escaped.push(ch),
        }
    }
    escaped
}

/// Wraps `lines` in a code fence longer than any run of backticks in them.
pub(crate) fn fenced(language: &str, lines: &str) -> String {
    let longest = lines.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest.max(2) + 1);
    format!("{fence}{language}\n{}\n{fence}\n", lines.trim_end_matches('\n'))
}

/// Renders a table row. The cells must already be escaped.
pub(crate) fn row<I: IntoIterator<Item = S>, S: AsRef<str>>(cells: I) -> String {
    let mut row = "|".to_owned();
    for cell in cells {
        let _ = write!(row, " {} |", cell.as_ref());
    }
    row + "\n"
}

/// Renders the header row and the delimiter row.
pub(crate) fn table_header(names: &[&str]) -> String {
    row(names) + &row(names.iter().map(|_| "---"))
}

/// Converts Markdown to HTML. Raw HTML in the input is escaped.
pub(crate) fn html(markdown: &str) -> String {
    let parser = Parser::new_ext(markdown, Options::ENABLE_TABLES).map(|event| match event {
        Event::Html(text) | Event::InlineHtml(text) => Event::Text(text),
        other => other,
    });
    let mut html = String::new();
    pulldown_cmark::html::push_html(&mut html, parser);
    html
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escaped_text_round_trips() {
        for hostile in ["*a* _b_ `c` <d> [e](f) | # g & \\ ~~h~~", "<script>alert(1)</script>"] {
            let html = html(&escape_markdown(hostile));
            assert!(!html.contains("<s") && !html.contains("<em"), "{html}");
            let plain = html.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&");
            assert_eq!(plain, format!("<p>{hostile}</p>\n"));
        }
    }

    #[test]
    fn content_cannot_close_a_fence() {
        let lines = "a\n````\n</code></pre><script>\n";
        let html = html(&fenced("sh", lines));
        assert_eq!(html.matches("<pre>").count(), 1);
        assert!(html.contains("````\n&lt;/code&gt;"), "{html}");
    }
}
