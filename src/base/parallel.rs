//! Runs the same work for several nodes or machines at once.

use std::thread;

/// Runs `work` for each item on its own thread, and returns the results in the same order. A panic
/// fails only its item, whose result is an `Err` with the panic's payload.
pub fn in_parallel<I: Send, T: Send>(
    items: impl IntoIterator<Item = I>,
    work: impl Fn(I) -> T + Sync,
) -> Vec<thread::Result<T>> {
    let work = &work;
    thread::scope(|scope| {
        let threads: Vec<_> =
            items.into_iter().map(|item| scope.spawn(move || work(item))).collect();
        threads.into_iter().map(thread::ScopedJoinHandle::join).collect()
    })
}
