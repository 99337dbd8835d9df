# remove_dir DIR: one that has backups is renamed instead, with the date added.
remove_dir() {
  if [ -z "$(find "$1" -name '*_????????T??????Z_*.db*' -print -quit)" ]; then
    rm -r "$1"
  else
    kept=$1.$(date -u +%Y%m%dT%H%M%SZ)
    mv -nT "$1" "$kept" && echo "The backups in $1 are now in $kept"
  fi
}
