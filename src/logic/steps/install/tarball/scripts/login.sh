# The mirror's login must not be on a command line, where every user could read it.
: "${mirror_login:?}"
url_login=$(printf '%s\n' "$mirror_login" | sed 's|@|%40|g; s|/|%2F|g; s|?|%3F|g; s|\[|%5B|g; s|]|%5D|g')
# wget sends a token only if it has a password, even an empty one.
case $url_login in *:*) url_login=$url_login@ ;; *) url_login=$url_login:@ ;; esac
# apt reads a login only from a file, which cannot hold spaces or quotes (apt_auth.conf(5)).
case $mirror_login in *%2[02]* | *%0*) apt_helper= ;; esac
apt_logins=$new/auth.conf
write_apt_logins() (
  umask 077
  {
    printf 'machine %s login ' "$(echo "$url" | cut -d / -f 1-3 | tr -d '[]')"
    printf '%s\n' "${mirror_login%:}" | sed 's/:/ password /' | awk '
      function digit(at) { return index("123456789abcdef", tolower(substr($0, at, 1))) }
      {
        while (match($0, /%[0-9A-Fa-f][0-9A-Fa-f]/)) {
          printf "%s%c", substr($0, 1, RSTART - 1), 16 * digit(RSTART + 1) + digit(RSTART + 2)
          $0 = substr($0, RSTART + 3)
        }
        print
      }'
    # This file replaces apt's own, which can have the proxy's login.
    cat /etc/apt/auth.conf 2>/dev/null
  } >"$apt_logins"
)
