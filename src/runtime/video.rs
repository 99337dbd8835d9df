//! Converts a GIF to MP4 with the user's ffmpeg.

use std::{
    fs::{self, File},
    io::{self, BufRead, BufReader},
    process::{Command, Stdio},
};

use crate::base::sanitize;

/// Slide programs need a constant frame rate and 4:2:0 color. ffmpeg chooses H.264 if it has that.
const ARGUMENTS: &str = "-v error -progress pipe:1 -i in.gif -vf format=yuv420p,fps=10 -q:v 2 \
                         -movflags +faststart out.mp4";

pub(crate) fn has_ffmpeg() -> bool {
    Command::new("ffmpeg").arg("-version").output().is_ok()
}

/// `on_progress` gets the milliseconds of video that are done.
pub(crate) fn from_gif(gif: &[u8], on_progress: impl FnMut(u64)) -> io::Result<Vec<u8>> {
    let dir = tempfile::tempdir()?;
    let errors = dir.path().join("errors");
    fs::write(dir.path().join("in.gif"), gif)?;

    let mut ffmpeg = Command::new("ffmpeg")
        .args(ARGUMENTS.split(' '))
        .current_dir(&dir)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(File::create(&errors)?)
        .spawn()?;

    if let Some(progress) = ffmpeg.stdout.take() {
        let lines = BufReader::new(progress).lines().map_while(io::Result::ok);
        let times = lines.filter_map(|line| line.strip_prefix("out_time_us=")?.parse::<u64>().ok());
        times.map(|us| us / 1000).for_each(on_progress);
    }

    let status = ffmpeg.wait()?;
    if !status.success() {
        let errors = fs::read(errors)?;
        let reason = errors.split(|byte| *byte == b'\n').find(|line| !line.is_empty());
        return Err(io::Error::other(reason.map_or_else(|| status.to_string(), sanitize::line)));
    }
    fs::read(dir.path().join("out.mp4"))
}
