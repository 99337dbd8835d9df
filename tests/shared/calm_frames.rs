//! What no frame may show: a cut name or error, a stale line, or text piled up above the panels.

/// If a frame has the first text, the second one is stale or claims too much.
const CONTRADICTIONS: [(&str, &str); 17] = [
    (" HEALTHY  ", "✗ stopped by you"),
    (" HEALTHY  ", "▸ Start ─"),
    (" HEALTHY  ", "✗ down"),
    (" HEALTHY  ", "checking every member"),
    ("▸ Changes", " · Preflight "),
    ("▸  2  Add ", "Members change one at a"),
    (" UNKNOWN  ", "▸ Preflight"),
    ("5 of 5 up", "✗ stopped by you"),
    ("100%", " 0 of 5 "),
    ("✓ caught up", " can fail and you "),
    ("✓ caught up", " PREDICT "),
    ("✓ caught up", " predicted"),
    ("✓ restart", " and you stopped "),
    ("✗ stopped by you", "Stop the leader while one client"),
    ("✓ Install ─", "free, no etcd"),
    ("▸ Verify", "│     $ "),
    ("│     $ ", "() {"),
];

/// What is wrong with a frame, which has one line for each row.
pub(crate) fn flaws(screen: &str) -> Vec<String> {
    let (_, page) = screen.split_once('\n').unwrap_or_default();
    let stale =
        CONTRADICTIONS.iter().filter(|(one, other)| screen.contains(one) && screen.contains(other));
    let mut flaws: Vec<_> = stale.map(|pair| format!("stale: {pair:?}")).collect();
    for cell in screen.split(['│', '\n']).map(str::trim) {
        let is_cut_name = cell
            .split(" …")
            .skip(1)
            .chain(cell.strip_prefix('…'))
            .any(|rest| rest.starts_with(|c: char| c.is_alphanumeric() || c == '-'));
        if is_cut_name || cell.contains('✗') && cell.ends_with('…') {
            flaws.push(format!("cut: {cell}"));
        }
    }
    let status = screen.lines().nth_back(1).filter(|row| row.trim_end().ends_with('…'));
    flaws.extend(status.map(|row| format!("cut: {row}")));
    // A frame further right is the sidebar's. The logo does not count.
    let above = page.lines().skip(1).take_while(|row| !row.chars().take(50).any(|c| c == '╭'));
    let is_blank = |row: &str| row.chars().take(50).all(char::is_whitespace);
    let above = above.filter(|row| !row.contains('▀') && !is_blank(row));
    if page.contains('╭') && above.count() > 2 {
        flaws.push("more than two rows of text above the panels".to_owned());
    }
    flaws
}
