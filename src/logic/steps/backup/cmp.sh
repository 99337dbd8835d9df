# Minimal images lack diffutils. This replaces `cmp -s FILE FILE`.
command -v cmp >/dev/null || cmp() { [ "$(sha256sum <"$2")" = "$(sha256sum <"$3")" ]; }
