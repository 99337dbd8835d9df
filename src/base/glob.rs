//! The wildcards of ssh's host patterns.

/// Matches `*` (any string) and `?` (any character). The time is linear in each input, even for a
/// hostile pattern.
pub(crate) fn glob(pattern: &[u8], name: &[u8]) -> bool {
    let mut p = pattern;
    let mut n = name;
    let mut star: Option<(&[u8], &[u8])> = None;
    loop {
        match (p, n) {
            ([], []) => return true,
            ([b'*', rest @ ..], _) => {
                star = Some((rest, n));
                p = rest;
            }
            ([a, ps @ ..], [b, ns @ ..]) if a == b || *a == b'?' => (p, n) = (ps, ns),
            _ => {
                let Some((after, [_, rest @ ..])) = star else { return false };
                star = Some((after, rest));
                (p, n) = (after, rest);
            }
        }
    }
}
