//! One Debian image per release, shared by all labs and kept between runs.

use std::{
    fs::{self, File},
    os::unix::fs::symlink,
    path::Path,
};

use quorate::{
    cluster::{Digest, Release},
    practice::{self, Options},
};

const CACHE: &str = "/var/cache/quorate-test";
/// quorate refuses a folder that has files, but not this one.
const MARKER: &str = ".quorate-practice";
/// A change to any of these sources makes the cached images obsolete.
const RECIPE: &str = concat!(
    include_str!("../../../src/practice/image.rs"),
    include_str!("../../../src/practice/image/bootstrap.sh"),
    include_str!("../../../src/practice/image/repository.rs"),
    include_str!("../../../src/practice/image/settle.rs"),
);

/// Creates a lab's folder with a link to the image, which is built first if necessary.
pub(crate) fn link(release: Release, lab_dir: &Path) {
    // quorate refuses the folder of another sudo user.
    let user = std::env::var("SUDO_UID").unwrap_or_else(|_| "0".to_owned());
    let recipe = Digest::of(RECIPE.as_bytes());
    let dir = Path::new(CACHE).join(format!("{release}-{user}-{:.12}", recipe.as_str()));
    let image = Path::new("image").join(release.code_name());

    fs::create_dir_all(CACHE).expect("the image cache");
    let lock = File::create(dir.with_extension("lock")).expect("a lock file");
    lock.lock().expect("the image lock");
    if !dir.join(&image).is_dir() {
        let options = Options { dir: dir.clone(), release: Some(release), ..Options::default() };
        practice::build(&options, &mut |_| ()).expect("an image");
    }
    fs::create_dir_all(lab_dir).expect("the lab's folder");
    fs::copy(dir.join(MARKER), lab_dir.join(MARKER)).expect("the marker");
    fs::create_dir(lab_dir.join("image")).expect("a folder for images");
    symlink(dir.join(&image), lab_dir.join(&image)).expect("a link to the image");
}
