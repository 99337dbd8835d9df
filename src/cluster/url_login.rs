//! The login in a URL, such as that of a private mirror or a proxy. All of it is a secret, because
//! the user can be a token.
//!
//! A URL that quorate uses becomes a [`SplitUrl`], whose login cannot be printed. Text that quorate
//! only passes on, such as a node's output, goes through [`hide`]. For a run, that happens where a
//! record leaves the engine or is read from a log, so no output has to remember it.

use std::{borrow::Cow, fmt, ops::Range};

use percent_encoding::{AsciiSet, utf8_percent_encode};

use super::{Secret, secret_setting};

/// The file beside the cluster file that has the logins of mirrors.
pub(crate) const LOGIN_FILE: &str = "mirror-login";

/// Replaces a login wherever a URL is shown, and other text that can have a password.
pub(crate) const HIDDEN: &str = "…";
const SCHEME_END: &str = "://";
/// At one of these, a downloader would take a part of the password for the host, and name it in its error.
const DELIMITERS: &AsciiSet = &AsciiSet::EMPTY.add(b'@').add(b'/').add(b'?').add(b'[').add(b']');

/// `USER:PASSWORD` or a token, percent-encoded as in its URL.
#[derive(Clone)]
pub struct UrlLogin(Secret);

impl UrlLogin {
    /// Exposes the text at its point of use. Never log or store the result.
    pub(crate) fn reveal(&self) -> &str {
        str::from_utf8(self.0.reveal()).unwrap_or_default()
    }
}

impl fmt::Debug for UrlLogin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(HIDDEN)
    }
}

impl PartialEq for UrlLogin {
    fn eq(&self, other: &Self) -> bool {
        self.reveal() == other.reveal()
    }
}

impl Eq for UrlLogin {}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SplitUrl {
    /// The URL without its login.
    pub public: String,
    pub login: Option<UrlLogin>,
}

impl SplitUrl {
    pub(crate) fn new(url: &str) -> Self {
        let mut public = url.to_owned();
        let login = logins(url).next().map(|range| {
            let mut login: String = public.drain(range.start..=range.end).collect();
            login.pop();
            UrlLogin(login.into())
        });
        Self { public, login }
    }

    /// Another URL on the same server.
    pub(crate) fn with_public(&self, public: String) -> Self {
        Self { public, login: self.login.clone() }
    }

    /// The scheme, the host and the port.
    pub(crate) fn origin(&self) -> &str {
        let start = self.public.find(SCHEME_END).map_or(0, |at| at + SCHEME_END.len());
        let end = self.public.match_indices('/').map(|(at, _)| at).find(|at| *at >= start);
        end.and_then(|end| self.public.get(..end)).unwrap_or(&self.public)
    }

    /// The whole URL, as it was written.
    pub(crate) fn joined(&self) -> String {
        let Some(login) = &self.login else { return self.public.clone() };
        self.public.replacen(SCHEME_END, &format!("{SCHEME_END}{}@", login.reveal()), 1)
    }

    /// The whole URL, for a downloader's standard input.
    pub(crate) fn to_secret(&self) -> Secret {
        let Some(login) = &self.login else { return self.public.clone().into() };
        let mut login = utf8_percent_encode(login.reveal(), DELIMITERS).to_string();
        // wget sends a token only if it has a password, even an empty one.
        if !login.contains(':') {
            login.push(':');
        }
        self.public.replacen(SCHEME_END, &format!("{SCHEME_END}{login}@"), 1).into()
    }
}

/// Hides the login of every URL in `text`, and the value of every [secret setting](secret_setting).
/// JSON stays valid.
pub(crate) fn hide(text: &str) -> Cow<'_, str> {
    let mut shown = secret_setting::hide(text);
    if shown.contains('@') {
        let visible: Vec<_> =
            logins(&shown).filter(|range| shown.get(range.clone()) != Some(HIDDEN)).collect();
        for range in visible.into_iter().rev() {
            shown.to_mut().replace_range(range, HIDDEN);
        }
    }
    shown
}

/// Hides everything between the scheme and the last `@` of one address, which may be malformed or
/// lack its scheme.
pub(crate) fn hide_unchecked(address: &str) -> String {
    let Some((before, host)) = address.rsplit_once('@') else { return address.to_owned() };
    match before.split_once(SCHEME_END) {
        Some((scheme, _)) => format!("{scheme}{SCHEME_END}{HIDDEN}@{host}"),
        None => format!("{HIDDEN}@{host}"),
    }
}

/// Whether a login was hidden in `text`.
pub(crate) fn is_hidden(text: &str) -> bool {
    text.contains(&format!("{HIDDEN}@"))
}

/// Replaces each character of the login with a dot, in a line that a user has typed. Its URL may be
/// malformed, or end in the middle of the password.
pub(crate) fn mask_typed(line: &str) -> String {
    let Some(range) = typed_login(line) else { return line.to_owned() };
    line.char_indices().map(|(at, ch)| if range.contains(&at) { '•' } else { ch }).collect()
}

/// Like [`mask_typed`], but also hides the login's length, and the logins of any further URLs.
pub(crate) fn hide_typed(line: &str) -> String {
    let mut shown = line.to_owned();
    if let Some(range) = typed_login(line) {
        shown.replace_range(range, HIDDEN);
    }
    hide(&shown).into_owned()
}

/// Whether any URL in `text` has a login.
pub(crate) fn is_in(text: &str) -> bool {
    logins(text).next().is_some()
}

fn logins(text: &str) -> impl Iterator<Item = Range<usize>> {
    // A quote ends a JSON string, and a backslash begins one of its escapes, such as a line break.
    let ends_url = |ch: char| ch.is_whitespace() || matches!(ch, '"' | '\\');
    text.match_indices(SCHEME_END).filter_map(move |(at, _)| {
        let (before, after) = text.split_at(at + SCHEME_END.len());
        let rest = after.split(SCHEME_END).next()?.split(ends_url).next()?;
        let is_followed = after.strip_prefix(rest).is_some_and(|next| next.starts_with(SCHEME_END));
        let rest = if is_followed { without_next_member(rest) } else { rest };
        let login = login_of(rest).filter(|login| is_secret(before, login))?;
        Some(before.len()..before.len() + login.len())
    })
}

/// In `initial-cluster`, a URL's port is followed by `,NAME=https`, and that name can have an `@`.
fn without_next_member(rest: &str) -> &str {
    let Some((url, next)) = rest.rsplit_once(',') else { return rest };
    let has_port = url.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    let name = next.strip_suffix("=https").or_else(|| next.strip_suffix("=http"));
    if has_port && name.is_some_and(|name| !name.contains(['/', '?', '#'])) { url } else { rest }
}

fn typed_login(line: &str) -> Option<Range<usize>> {
    let (before, rest) = line.split_at(line.find(SCHEME_END)? + SCHEME_END.len());
    // Before the URL is validated, any later `@` in it may end a password that has a slash.
    let url = rest.split(SCHEME_END).next()?.split([' ', '"']).next()?;
    let widest = url.rsplit_once('@').map(|(login, _)| login);
    let login = widest.into_iter().chain(login_of(rest)).max_by_key(|login| login.len());
    let login = login.or_else(|| has_password_for_port(rest).then_some(rest))?;
    (is_secret(before, login) && login != HIDDEN).then(|| before.len()..before.len() + login.len())
}

/// `rest` is a URL after its scheme. People forget to encode a slash in a password.
fn login_of(rest: &str) -> Option<&str> {
    let authority = rest.split('/').next()?;
    let has_slash = !authority.contains('@') && has_password_for_port(rest);
    let (login, _) = if has_slash { rest } else { authority }.rsplit_once('@')?;
    Some(login)
}

fn has_password_for_port(rest: &str) -> bool {
    let authority = rest.split('/').next().unwrap_or(rest);
    let is_port = |text: &str| {
        let after = text.trim_start_matches(|ch: char| ch.is_ascii_digit());
        if after.is_empty() && authority != rest {
            return text.parse::<u16>().is_ok();
        }
        after.is_empty() || after.starts_with([',', ' ', '"', '\''])
    };
    !authority.starts_with('[') && authority.split_once(':').is_some_and(|(_, port)| !is_port(port))
}

/// The user in `ssh://jo@host` is only a name.
fn is_secret(before: &str, login: &str) -> bool {
    login.contains(':') || before.ends_with("http://") || before.ends_with("https://")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn promise_6_every_url_loses_its_login() {
        for (text, expected) in [
            ("https://jo:secret@m.example/a@b", "https://…@m.example/a@b"),
            ("https://jo:se@cr,et@m.example", "https://…@m.example"),
            ("a=http://u:p@m:80,b@n=http://n:80", "a=http://…@m:80,b@n=http://n:80"),
            ("http://jo:1,2@m/?to=http://n", "http://…@m/?to=http://n"),
            ("http://jo:/secret@m/etcd", "http://…@m/etcd"),
            ("ftp://jo:se/cret@m.example/etcd", "ftp://…@m.example/etcd"),
            ("a http://token@m:80/x b 'http://u:p@n'", "a http://…@m:80/x b 'http://…@n'"),
            (r#"{"a":"https://u:p@m","b":"c@d"}"#, r#"{"a":"https://…@m","b":"c@d"}"#),
        ] {
            assert_eq!(hide(text), expected);
        }
    }

    #[test]
    fn an_at_sign_outside_a_login_stays() {
        for text in [
            "root@n1",
            "ssh://root@n1",
            "etcd@a=https://a:2380,etcd@b=https://b:2380",
            "https://m:80/a@b",
            "https://[::1]/a@b",
            "https://m root@n1",
            r#""https://m\nroot@n1:~#""#,
        ] {
            assert_eq!(hide(text), text);
        }
    }

    #[test]
    fn only_the_downloader_gets_the_login() {
        let url = SplitUrl::new("https://jo:a/b@c%20@m/etcd");
        assert_eq!(format!("{url:?}"), r#"SplitUrl { public: "https://m/etcd", login: Some(…) }"#);
        assert_eq!(url.to_secret().reveal(), b"https://jo:a%2Fb%40c%20@m/etcd");
        assert_eq!(SplitUrl::new("http://a[b]@m").to_secret().reveal(), b"http://a%5Bb%5D:@m");
    }

    #[test]
    fn a_password_is_masked_from_its_first_letter() {
        for (typed, expected) in [
            ("http://jo:", "http://jo:"),
            ("http://jo:s", "http://••••"),
            ("http://jo:s \"ü@m:80/x", "http://•••••••@m:80/x"),
            ("http://m:80,http://n:80", "http://m:80,http://n:80"),
            ("http://…@m", "http://…@m"),
        ] {
            assert_eq!(mask_typed(typed), expected);
        }
    }
}
