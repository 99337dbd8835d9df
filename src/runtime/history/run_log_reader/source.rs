//! Reads a log line by line from any byte offset.

use std::{fs::File, io, os::unix::fs::FileExt, sync::Arc};

/// quorate never writes a longer line.
const MAX_LINE_BYTES: usize = 8 << 20;
/// The placeholder for an oversized line. It does not parse as an event.
const TOO_LONG: &[u8] = b"too long";

/// A file, or bytes embedded in the binary.
#[derive(Clone, Debug)]
pub(super) enum Source {
    File(Arc<File>),
    Bytes(&'static [u8]),
}

impl Source {
    fn read_at(&self, dest: &mut [u8], offset: u64) -> io::Result<usize> {
        match self {
            Self::File(file) => loop {
                match file.read_at(dest, offset) {
                    Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                    other => return other,
                }
            },
            Self::Bytes(bytes) => {
                let from = usize::try_from(offset).unwrap_or(usize::MAX);
                let rest = bytes.get(from..).unwrap_or_default();
                let count = rest.len().min(dest.len());
                if let (Some(dest), Some(rest)) = (dest.get_mut(..count), rest.get(..count)) {
                    dest.copy_from_slice(rest);
                }
                Ok(count)
            }
        }
    }
}

/// A line and its byte offset in the source.
pub(super) struct Line<'l> {
    pub(super) offset: u64,
    pub(super) bytes: &'l [u8],
}

/// A seekable line reader that also picks up appended data.
#[derive(Debug)]
pub(super) struct Lines {
    source: Source,
    /// Receives each read. `Vec::resize` would zero `buf` byte by byte in an unoptimized build.
    chunk: Vec<u8>,
    /// Where `buf` begins in the source.
    start: u64,
    buf: Vec<u8>,
    /// Where the next line begins in `buf`.
    position: usize,
}

impl Lines {
    pub(super) fn new(source: Source, offset: u64, chunk: usize) -> Self {
        Self { source, chunk: vec![0; chunk], start: offset, buf: Vec::new(), position: 0 }
    }

    /// The byte offset of the next line.
    pub(super) fn offset(&self) -> u64 {
        self.start + self.position as u64
    }

    /// Moves to `offset`, reusing the buffer if possible.
    pub(super) fn seek(&mut self, offset: u64) {
        let relative =
            offset.checked_sub(self.start).and_then(|position| usize::try_from(position).ok());
        if let Some(position) = relative.filter(|position| *position <= self.buf.len()) {
            self.position = position;
        } else {
            self.buf.clear();
            self.start = offset;
            self.position = 0;
        }
    }

    /// Returns the next complete line. An oversized line is replaced with [`TOO_LONG`].
    pub(super) fn next(&mut self) -> io::Result<Option<Line<'_>>> {
        let offset = self.offset();
        let mut searched = self.position;
        let mut too_long = false;
        let (from, to) = loop {
            let unread = self.buf.get(searched..).unwrap_or_default();
            if let Some(end) = memchr::memchr(b'\n', unread) {
                let line = (self.position, searched + end);
                self.position = searched + end + 1;
                break line;
            }

            if self.buf.len() - self.position > MAX_LINE_BYTES {
                too_long = true;
                self.position = self.buf.len();
            }
            let buffered = self.buf.len() - self.position;
            if !self.read_more()? {
                return Ok(None);
            }
            searched = self.position + buffered;
        };

        let bytes = self.buf.get(from..to).unwrap_or_default();
        Ok(Some(Line { offset, bytes: if too_long { TOO_LONG } else { bytes } }))
    }

    /// Returns the bytes after the last newline. Valid once [`Lines::next`] has returned `None`.
    pub(super) fn tail(&self) -> Line<'_> {
        Line { offset: self.offset(), bytes: self.buf.get(self.position..).unwrap_or_default() }
    }

    /// Skips the tail, after the caller has accepted it as a line.
    pub(super) fn consume_tail(&mut self) {
        self.position = self.buf.len();
    }

    fn read_more(&mut self) -> io::Result<bool> {
        self.buf.drain(..self.position);
        self.start += self.position as u64;
        self.position = 0;

        let count = self.source.read_at(&mut self.chunk, self.start + self.buf.len() as u64)?;
        self.buf.extend_from_slice(self.chunk.get(..count).unwrap_or_default());
        Ok(count > 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_all(text: &'static str, offset: u64, chunk: usize) -> (Vec<String>, String) {
        let mut lines = Lines::new(Source::Bytes(text.as_bytes()), offset, chunk);
        let mut found = Vec::new();
        while let Some(line) = lines.next().unwrap() {
            assert_eq!(
                &text.as_bytes()[usize::try_from(line.offset).unwrap()..][..line.bytes.len()],
                line.bytes
            );
            found.push(String::from_utf8(line.bytes.to_vec()).unwrap());
        }
        (found, String::from_utf8(lines.tail().bytes.to_vec()).unwrap())
    }

    #[test]
    fn chunk_size_does_not_affect_lines() {
        let text = "one\n\ntwo and more\nthree";
        for chunk in 1..30 {
            assert_eq!(read_all(text, 0, chunk).0, ["one", "", "two and more"], "{chunk}");
            assert_eq!(
                read_all(text, 5, chunk),
                (vec!["two and more".to_owned()], "three".to_owned())
            );
        }
    }

    #[test]
    fn appended_data_is_read_on_the_next_call() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), "one\ntw").unwrap();
        let source = Source::File(Arc::new(File::open(file.path()).unwrap()));
        let mut lines = Lines::new(source, 0, 4);
        assert_eq!(lines.next().unwrap().unwrap().bytes, b"one");
        assert!(lines.next().unwrap().is_none());
        assert_eq!(lines.tail().bytes, b"tw");
        std::fs::write(file.path(), "one\ntwo\n").unwrap();
        assert_eq!(lines.next().unwrap().unwrap().bytes, b"two");
        assert!(lines.tail().bytes.is_empty());
    }
}
