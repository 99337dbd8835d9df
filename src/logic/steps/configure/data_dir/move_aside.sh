# Moves the data into a dated folder beside the data directory, or inside it if that is a mount point.
move_data_aside() {
  dir=$(readlink -f "$data") now=$(date -u +%Y%m%dT%H%M%SZ)
  aside=$dir.$now
  ! mountpoint -q "$dir" || aside=$dir/aside.$now
  install -d -o etcd -g etcd -m 0700 "$aside"
  mv "$dir/member" "$aside"
}
