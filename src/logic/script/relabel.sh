# relabel PATH: `cp -a` and `mv` keep a file's SELinux label, which is wrong in its new place.
relabel() { ! command -v restorecon >/dev/null || restorecon -R "$1" || :; }
