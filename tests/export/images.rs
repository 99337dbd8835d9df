//! PNG, GIF and MP4, decoded again.

use std::{
    collections::BTreeSet,
    fs::{self, File},
    io::BufReader,
    path::Path,
    process::Command,
};

use ratatui::buffer::Buffer;

use super::{HEALTHY, exported, isolation, program, quorate, read, root};
use crate::shared::session::Session;

/// Red, green and blue of each pixel.
fn png_pixels(path: &Path) -> Vec<u8> {
    let mut decoder = png::Decoder::new(BufReader::new(File::open(path).expect("a file")));
    decoder.set_transformations(png::Transformations::EXPAND);
    let mut reader = decoder.read_info().expect("a PNG");
    let mut pixels = vec![0; reader.output_buffer_size().expect("a size")];
    reader.next_frame(&mut pixels).expect("pixels");
    pixels
}

struct Gif {
    size: (u16, u16),
    colors: Vec<u8>,
    frames: Vec<gif::Frame<'static>>,
}

impl Gif {
    fn open(path: &Path) -> Self {
        let decoder = gif::Decoder::new(File::open(path).expect("a file")).expect("a GIF");
        assert_eq!(decoder.repeat(), gif::Repeat::Infinite);
        Self {
            size: (decoder.width(), decoder.height()),
            colors: decoder.global_palette().expect("colors").to_vec(),
            frames: decoder.into_iter().map(|frame| frame.expect("a frame")).collect(),
        }
    }

    fn seconds(&self) -> f64 {
        self.frames.iter().map(|frame| f64::from(frame.delay) / 100.0).sum()
    }

    /// The picture after the first `count` frames.
    fn pixels(&self, count: usize) -> Vec<u8> {
        let width = usize::from(self.size.0);
        let mut canvas = vec![0; width * usize::from(self.size.1)];
        for frame in self.frames.iter().take(count) {
            for (y, row) in (usize::from(frame.top)..).zip(frame.buffer.chunks(frame.width.into()))
            {
                for (old, new) in canvas[y * width + usize::from(frame.left)..].iter_mut().zip(row)
                {
                    if Some(*new) != frame.transparent {
                        *old = *new;
                    }
                }
            }
        }
        canvas
            .iter()
            .flat_map(|index| &self.colors[3 * usize::from(*index)..][..3])
            .copied()
            .collect()
    }
}

#[test]
fn the_demos_gif_is_small_and_opens_on_its_poster() {
    let poster = png_pixels(&exported("demo", "a.png", &[]).1);
    let (_dir, path) = exported("demo", "a.gif", &[]);
    let gif = Gif::open(&path);
    assert!(fs::metadata(&path).expect("a file").len() < 5_000_000);
    assert_eq!(gif.size, (1280, 720));
    assert!((55.0..75.0).contains(&gif.seconds()), "{}", gif.seconds());
    assert!(gif.frames.iter().all(|frame| frame.delay >= 2), "browsers would slow it down");
    assert!(gif.pixels(1) == poster);
}

#[test]
fn a_gifs_changes_add_up_to_the_png_of_its_end() {
    for more in [&["--from=start"][..], &["--to=certificates", "--size=61x17"], &["--idle=0"]] {
        let gif = Gif::open(&exported(HEALTHY, "a.gif", more).1);
        let still = png_pixels(&exported(HEALTHY, "a.png", more).1);
        assert!(gif.pixels(usize::MAX) == still, "{more:?}");
        assert!(still.chunks(3).any(|pixel| pixel == [0x7f, 0xc7, 0x7a]), "no green: {more:?}");
    }
}

#[test]
fn the_font_has_every_symbol_of_the_screen() {
    let folders = ["src/ui/screen", "assets", "tests/snapshots"];
    let entries = folders.into_iter().flat_map(|folder| walkdir::WalkDir::new(root().join(folder)));
    let entries = entries.map(|entry| entry.expect("an entry"));
    // The snapshots of this program are not screens.
    let files = entries.filter(|entry| {
        entry.file_type().is_file() && !entry.file_name().to_string_lossy().starts_with("export__")
    });
    let mut symbols = BTreeSet::new();
    for file in files {
        let text = read(file.path());
        let product = text.split("#[cfg(test)]").next().unwrap_or_default();
        symbols.extend(product.chars().filter(|symbol| !symbol.is_ascii()));
    }
    assert!("★╭▆⣀".chars().all(|symbol| symbols.contains(&symbol)), "{symbols:?}");
    let buffer = Buffer::with_lines([String::from_iter(symbols)]);
    assert_eq!(quorate::ui::export::png::still(&buffer).expect("a PNG").missing, BTreeSet::new());
}

#[test]
fn characters_that_the_font_lacks_are_named() {
    let dir = tempfile::tempdir().expect("a folder");
    let [captions, out] =
        ["a.toml", "a.png"].map(|name| dir.path().join(name).display().to_string());
    fs::write(&captions, "chapter = [{ at = 'end', says = 'Zoë, Иван, 李' }]").expect("written");
    let (code, output) = quorate(&["export", HEALTHY, &out, "--captions", &captions]);
    assert!(code == Some(0) && output.contains("such as 李 are drawn as boxes"), "{output}");
}

#[test]
fn a_terminal_shows_the_progress() {
    let dir = tempfile::tempdir().expect("a folder");
    let out = dir.path().join("a.gif").display().to_string();
    let mut session = Session::start(&program(), &["export", "demo", &out], (80, 24));
    let (code, screen) = session.wait_for_exit();
    assert!(code == 0 && !screen.contains("Drawing"), "{screen}");
    assert!(session.raw_text().contains("Drawing █"), "{}", session.raw_text());
}

#[test]
fn only_a_video_needs_another_program() {
    let dir = tempfile::tempdir().expect("a folder");
    let assert_export = |name: &str, code, message: &str| {
        let mut command = isolation::command(program(), dir.path().join("state"));
        command.arg("export").arg(root().join(HEALTHY)).args([name, "--from=end"]);
        let done = command.current_dir(&dir).env("PATH", dir.path()).output().expect("it starts");
        let output = String::from_utf8_lossy(&done.stderr);
        assert!(done.status.code() == Some(code) && output.contains(message), "{done:?}");
        assert_eq!(dir.path().join(name).exists(), code == 0);
    };
    assert_export("a.gif", 0, "kB");
    assert_export("a.mp4", 2, "needs ffmpeg, which is not installed");
    std::os::unix::fs::symlink("/bin/false", dir.path().join("ffmpeg")).expect("a link");
    assert_export("a.mp4", 1, "failed to make the video with ffmpeg");
}

#[test]
#[ignore = "needs ffmpeg: run scripts/test --all"]
fn a_video_is_as_long_as_the_gif_and_plays_on_a_slide() {
    let (_dir, video) = exported(HEALTHY, "a.mp4", &[]);
    let entries = "stream=codec_name,width,height,pix_fmt,duration";
    let mut ffprobe = Command::new("ffprobe");
    let done = ffprobe.args(["-of", "csv=p=0", "-show_entries", entries]).arg(video).output();
    let stream = String::from_utf8(done.expect("ffprobe starts").stdout).expect("text");
    let seconds = stream.trim().strip_prefix("h264,1280,720,yuv420p,").expect(&stream);
    let expected = Gif::open(&exported(HEALTHY, "a.gif", &[]).1).seconds();
    assert!(
        (seconds.parse::<f64>().expect("a time") - expected).abs() <= 0.1,
        "{stream} {expected}"
    );
}
