//! Keeps the logins in URLs, such as that of a private mirror, out of logs.

use std::borrow::Cow;

/// Removes `USER:PASSWORD@` from every URL in `text`. The user goes too, because it can be a token.
/// JSON stays valid.
pub fn without_url_credentials(text: &str) -> Cow<'_, str> {
    if !text.contains('@') {
        return Cow::Borrowed(text);
    }

    let mut kept = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("://") {
        kept.push_str(before);
        kept.push_str("://");

        let authority = after.split(ends_authority).next().unwrap_or(after);
        let credentials_len = authority.rfind('@').map_or(0, |at| at + 1);
        rest = after.split_at(credentials_len).1;
    }
    kept.push_str(rest);
    Cow::Owned(kept)
}

/// A quote ends a JSON string, and a backslash begins one of its escapes, such as a line break.
fn ends_authority(c: char) -> bool {
    c.is_whitespace() || matches!(c, '/' | '"' | '\\')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn promise_6_every_url_loses_its_login() {
        for (text, expected) in [
            ("https://jo:secret@m.example/etcd", "https://m.example/etcd"),
            ("https://jo:se@cr,et@m.example", "https://m.example"),
            ("a http://token@m:80/x b 'http://u:p@n'", "a http://m:80/x b 'http://n'"),
            (r#"{"a":"https://u:p@m","b":"c@d"}"#, r#"{"a":"https://m","b":"c@d"}"#),
        ] {
            assert_eq!(without_url_credentials(text), expected);
        }
    }

    #[test]
    fn an_at_sign_outside_a_login_stays() {
        for text in ["root@n1", "https://m/a@b", "https://m root@n1", r#""https://m\nroot@n1:~#""#]
        {
            assert_eq!(without_url_credentials(text), text);
        }
    }
}
