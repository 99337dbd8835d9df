# other_ctl URL ARG…: like process_ctl, for another member, whose certificate has to be verified.
other_ctl() {
  set -- --endpoints "$@"
  [ -z "$cert" ] || set -- --cert "$cert" --key "$key" "$@"
  [ -z "$members_ca" ] || set -- --cacert "$members_ca" "$@"
  logged_in ${network:+nsenter "--net=$network"} "$etcdctl" "$@"
}
