//! Wraps each script sent to `sh -s` in a frame, and parses the output between the frame's
//! delimiters.
//!
//! This module is pure, and accepts bytes in chunks of any size. The delimiters go to stdout and
//! stderr, so both streams are known to be complete. Output outside them, such as a login banner,
//! is ignored.

use zeroize::Zeroizing;

/// Precedes the script. `MARK` is replaced by an unguessable token that is unique to each script.
///
/// The script becomes a function body. A shell parses the whole function before running it, so a
/// script truncated in transfer does nothing.
///
/// Only a shell's first script cleans the environment, because `PATH` would grow with each one, and
/// Linux starts no program with a variable over 128 KiB. From Ubuntu 24.04 on, needrestart would
/// restart other services after each call of apt.
pub const PROLOGUE: &str = concat!(
    "set -u; export LC_ALL=C NEEDRESTART_SUSPEND=1; umask 077\n",
    "if [ -z \"${is_clean-}\" ]; then\n",
    include_str!("../../logic/script/clean_environment.sh"),
    "is_clean=yes; fi\n",
    "printf '\\036MARK begin\\n'; printf '\\036MARK begin\\n' >&2\n",
    "run() { :\n",
);

/// Follows the script, and runs it in a subshell that cannot read the next script from stdin.
pub const EPILOGUE: &str = "
}
( run ) </dev/null
set -- $?; printf '\\036MARK end %s\\n' \"$1\"; printf '\\036MARK end %s\\n' \"$1\" >&2
";

/// Frames a script for `sh -s`. The buffer is zeroed when dropped.
pub fn wrap(script: &[u8], delimiter: &Delimiter) -> Zeroizing<Vec<u8>> {
    let (before, after) =
        (PROLOGUE.replace("MARK", &delimiter.0), EPILOGUE.replace("MARK", &delimiter.0));
    // Allocate once: a reallocation could leave copies of a private key in memory.
    let mut framed = Zeroizing::new(Vec::with_capacity(before.len() + script.len() + after.len()));
    framed.extend_from_slice(before.as_bytes());
    framed.extend_from_slice(script);
    framed.extend_from_slice(after.as_bytes());
    framed
}

/// The token in one script's delimiters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Delimiter(String);

impl Delimiter {
    /// Creates the delimiter for a shell's script number `index`. `nonce` must be alphanumeric.
    pub fn new(nonce: &str, index: u64) -> Self {
        Self(format!("{nonce}-{index}"))
    }
}

/// A parsed part of an output stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Piece<'a> {
    /// The script started.
    Begin,
    /// Output from the script.
    Bytes(&'a [u8]),
    /// The script exited with this status.
    End(i32),
}

/// An incremental parser that finds the delimiters in one stream.
#[derive(Debug)]
pub struct Reader {
    nonce: String,
    /// The index of the current script.
    index: u64,
    in_script: bool,
    /// Bytes that may be the start of a delimiter.
    pending: Vec<u8>,
}

/// Begins a delimiter: ASCII record separator.
const RS: u8 = 0x1e;

impl Reader {
    /// Creates a reader that expects script number `index` first.
    pub fn new(nonce: &str, index: u64) -> Self {
        Self { nonce: nonce.to_owned(), index, in_script: false, pending: Vec::new() }
    }

    /// The index of the running or next expected script.
    pub fn index(&self) -> u64 {
        self.index
    }

    /// Parses `bytes`, and passes the pieces to `sink` in order. Output between two scripts is
    /// dropped.
    pub fn feed(&mut self, bytes: &[u8], sink: &mut dyn FnMut(u64, Piece<'_>)) {
        let joined;
        let mut rest = if self.pending.is_empty() {
            bytes
        } else {
            joined = [std::mem::take(&mut self.pending).as_slice(), bytes].concat();
            &joined
        };

        while let Some(offset) = rest.iter().position(|&b| b == RS) {
            let (plain, candidate) = rest.split_at(offset);
            self.emit(plain, sink);
            match self.match_delimiter(candidate) {
                Match::Delimiter { len, status: None } => {
                    self.in_script = true;
                    sink(self.index, Piece::Begin);
                    rest = candidate.get(len..).unwrap_or_default();
                }
                Match::Delimiter { len, status: Some(status) } => {
                    self.in_script = false;
                    sink(self.index, Piece::End(status));
                    self.index += 1;
                    rest = candidate.get(len..).unwrap_or_default();
                }
                Match::Partial => {
                    self.pending = candidate.to_vec();
                    return;
                }
                Match::Mismatch => {
                    let (one, others) = candidate.split_at(1);
                    self.emit(one, sink);
                    rest = others;
                }
            }
        }
        self.emit(rest, sink);
    }

    fn emit(&self, bytes: &[u8], sink: &mut dyn FnMut(u64, Piece<'_>)) {
        if self.in_script && !bytes.is_empty() {
            sink(self.index, Piece::Bytes(bytes));
        }
    }

    /// Matches the expected delimiter against `bytes`, which start with [`RS`].
    fn match_delimiter(&self, bytes: &[u8]) -> Match {
        let word = if self.in_script { "end " } else { "begin" };
        let head = format!("\u{1e}{}-{} {word}", self.nonce, self.index).into_bytes();
        let Some(tail) = bytes.strip_prefix(head.as_slice()) else {
            return if head.starts_with(bytes) { Match::Partial } else { Match::Mismatch };
        };

        let digits = tail
            .iter()
            .take_while(|b| b.is_ascii_digit())
            .count()
            .min(if self.in_script { 3 } else { 0 });
        match tail.get(digits) {
            None => Match::Partial,
            Some(b'\n') => {
                let number = tail.get(..digits).and_then(|d| std::str::from_utf8(d).ok());
                let status = number.and_then(|n| n.parse().ok());
                let len = head.len() + digits + 1;
                if self.in_script && status.is_none() {
                    Match::Mismatch
                } else {
                    Match::Delimiter { len, status }
                }
            }
            Some(_) => Match::Mismatch,
        }
    }
}

enum Match {
    /// A complete delimiter of `len` bytes. Only an end delimiter has a status.
    Delimiter { len: usize, status: Option<i32> },
    /// A prefix of a delimiter; more input is needed.
    Partial,
    /// The record separator is ordinary output.
    Mismatch,
}

#[cfg(test)]
mod tests {
    use std::{
        io::Write,
        process::{Command, Stdio},
    };

    use proptest::prelude::*;

    use super::*;

    /// Parses a stream that arrives in `pieces`, and renders the result.
    fn read<'a>(pieces: impl IntoIterator<Item = &'a [u8]>) -> String {
        let mut reader = Reader::new("n0", 0);
        let mut seen = String::new();
        for piece in pieces {
            reader.feed(piece, &mut |index, piece| {
                let text = match piece {
                    Piece::Begin => format!("<{index}:"),
                    Piece::Bytes(bytes) => String::from_utf8_lossy(bytes).into_owned(),
                    Piece::End(status) => format!(":{status}>"),
                };
                seen.push_str(&text);
            });
        }
        seen
    }

    /// Runs `script` in a real `sh -s`, and returns the parsed stdout and stderr.
    fn sh(script: &[u8]) -> (String, String) {
        let mut shell = Command::new("sh")
            .arg("-s")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        // The shell may have ended already.
        drop(shell.stdin.take().unwrap().write_all(script));
        let output = shell.wait_with_output().unwrap();
        (read([output.stdout.as_slice()]), read([output.stderr.as_slice()]))
    }

    fn frames(scripts: &[&str]) -> Vec<u8> {
        let frame =
            |(index, text): (u64, &&str)| wrap(text.as_bytes(), &Delimiter::new("n0", index));
        (0..).zip(scripts).flat_map(|entry| frame(entry).to_vec()).collect()
    }

    #[test]
    fn the_nodes_variables_for_etcd_are_dropped_whatever_the_others_contain() {
        let variables =
            b"export ETCDCTL_API=2 GREP_COLORS='a b' NOTE='* ETCD-1=a ETCD_.=b' MY_ETCD=1\n";
        let script = frames(&["echo ${ETCDCTL_API-none} ${GREP_COLORS-none} $MY_ETCD \"$NOTE\""]);
        let (stdout, _) = sh(&[variables.as_slice(), &script].concat());
        assert_eq!(stdout, "<0:none none 1 * ETCD-1=a ETCD_.=b\n:0>");
    }

    #[test]
    fn a_stream_cut_anywhere_reads_the_same() {
        let stream =
            b"noise\x1en0-0 begin\nhello \x1e there\x1en0-1 end 0\n\x1en0-0 end 7\nbetween\
            \x1en0-1 begin\n\x1en0-1 end 0\n";
        let whole = "<0:hello \u{1e} there\u{1e}n0-1 end 0\n:7><1::0>";
        assert_eq!(read([stream.as_slice()]), whole);
        for at in 0..stream.len() {
            let (a, b) = stream.split_at(at);
            assert_eq!(read([a, b]), whole, "cut at {at}");
        }
        assert_eq!(read(stream.chunks(1)), whole);
    }

    #[test]
    fn a_script_cannot_affect_the_next() {
        for text in [
            "exit 3",
            "cat; read x; exit 3",
            "cd /; X=1; trap 'echo trapped' EXIT; umask 0; set -e; exit 3",
            "run() { echo hijacked; }; printf() { :; }; exit 3",
            "exec true && exit 3; exit 3",
            "echo no newline | tr -d '\\n'; exit 3 # a comment",
            "exec 1>&- 2>&-; exit 3",
        ] {
            let (out, err) = sh(&frames(&[text, "echo \"${X-unset} $(umask)\""]));
            assert!(out.ends_with("<1:unset 0077\n:0>"), "{text}: {out}");
            assert!(err.ends_with("<1::0>"), "{text}: {err}");
            assert!(out.contains(":3><1") || out.contains(":0><1"), "{text}: {out}");
        }
    }

    #[test]
    fn the_environment_does_not_grow_with_each_script() {
        let (out, _) = sh(&frames(&["env"; 3]));
        let outputs: Vec<_> = out.split(":0>").filter_map(|text| text.split_once(':')).collect();
        let [(_, first), _, (_, last)] = outputs[..] else { panic!("{out}") };
        assert!(first.contains(":/usr/sbin:"), "{first}");
        assert_eq!(first, last);
    }

    #[test]
    fn empty_and_comment_only_scripts_succeed() {
        assert_eq!(sh(&frames(&["", "# nothing", ""])).0, "<0::0><1::0><2::0>");
    }

    #[test]
    fn a_truncated_script_does_not_run() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("touched");
        let text = format!(
            "touch '{}'\ncat >/dev/null <<'EOF'\nthe content\nof a file }}\nEOF\nif true; then\n  echo done\nfi",
            file.display()
        );
        let whole = frames(&[&text]);
        let end_of_script = whole.len() - EPILOGUE.replace("MARK", "n0-0").len();
        for at in 0..end_of_script {
            sh(whole.get(..at).unwrap());
            assert!(!file.exists(), "cut at {at} ran a part of it");
        }
        assert_eq!(sh(&whole).0, "<0:done\n:0>");
        assert!(file.exists());
    }

    proptest! {
        #[test]
        fn any_bytes_in_any_pieces_are_read_without_loss(body in "[a-c\u{1e}n0-]{0,60}", size in 1_usize..9) {
            let stream = format!("\u{1e}n0-0 begin\n{body}\u{1e}n0-0 end 12\n");
            prop_assert_eq!(read(stream.as_bytes().chunks(size)), format!("<0:{body}:12>"));
        }
    }
}
