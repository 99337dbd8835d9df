# shellcheck disable=SC2154 # the caller sets $name
# etcd logs a warning if it is asked about a user that does not exist. Only root may list the users.
if users=$(process_ctl user list 2>/dev/null) && ! printf '%s\n' "$users" | grep -qxF -- "$name"; then
  echo unlisted
  exit
fi
