# Whether the etcd that the package has started still runs. A member would have its certificate.
package_etcd_runs() {
  pid=$(systemctl show etcd -p MainPID --value)
  [ "$(cat "/proc/$pid/comm" 2>/dev/null)" = etcd ] && grep -qsz '^PATH=' "/proc/$pid/environ" &&
    ! grep -qsz '^ETCD_CERT_FILE=' "/proc/$pid/environ"
}
