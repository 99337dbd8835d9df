//! Holds output back while a question is open, so that the question stays the last line.

use std::{
    io::{self, Write},
    sync::{Mutex, MutexGuard, PoisonError},
};

/// `None` while no question is open. Writers never wait for the answer, so Ctrl-C still ends a run.
static HELD: Mutex<Option<Vec<Chunk>>> = Mutex::new(None);

type Chunk = (Stream, Vec<u8>);

#[derive(Clone, Copy)]
pub(crate) enum Stream {
    Stdout,
    Stderr,
}

impl Stream {
    fn open(self) -> Box<dyn Write> {
        match self {
            Self::Stdout => Box::new(io::stdout()),
            Self::Stderr => Box::new(io::stderr()),
        }
    }
}

impl Write for Stream {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let mut held = lock();
        let Some(chunks) = held.as_mut() else { return self.open().write(bytes) };
        chunks.push((*self, bytes.to_vec()));
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.open().flush()
    }
}

pub(super) fn during<T>(question: impl FnOnce() -> T) -> T {
    lock().get_or_insert_default();
    let answer = question();
    release();
    answer
}

pub(super) fn release() {
    let mut held = lock();
    for (stream, bytes) in held.take().unwrap_or_default() {
        // The next write reports a stream that fails.
        let _ = stream.open().write_all(&bytes);
    }
}

fn lock() -> MutexGuard<'static, Option<Vec<Chunk>>> {
    HELD.lock().unwrap_or_else(PoisonError::into_inner)
}
