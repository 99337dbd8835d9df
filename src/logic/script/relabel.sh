# relabel PATH: `cp -a` and `mv` keep a file's SELinux label, which is wrong in its new place.
# The policy would deny restorecon the files and locks that the script has open.
relabel() { ! command -v restorecon >/dev/null || restorecon -R "$1" </dev/null 8>&- 9>&- || :; }
