# fail SENTENCE: ends a check, and tells the student what is wrong.
fail() { echo "$*"; exit 1; }

install_openssl() {
  command -v openssl >/dev/null || { apt-get update && apt-get install -y openssl; } >/dev/null 2>&1 || {
    echo 'these machines cannot install openssl, but new ones can' >&2
    exit 1
  }
}

# is_key_of KEY CERTIFICATE
is_key_of() {
  public_key=$(openssl pkey -in "$1" -passin pass: -pubout 2>/dev/null) &&
    [ "$public_key" = "$(openssl x509 -in "$2" -noout -pubkey 2>/dev/null)" ]
}

# https_get HOST:PORT PATH [FLAG…]: prints the response. The flags are those of `openssl s_client`.
https_get() (
  target=$1 path=$2
  shift 2
  printf 'GET %s HTTP/1.0\r\n\r\n' "$path" | timeout 10 openssl s_client -quiet -connect "$target" "$@" 2>/dev/null
)

# field NAME: the first value with this name in the output of `etcdctl -w fields`.
field() { sed -n "s/^\"$1\" : //p" | head -n 1; }
