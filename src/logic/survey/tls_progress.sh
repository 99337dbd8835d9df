# tls_progress RECORD: prints how far a move to TLS has come on this node. The record has shell variables.
tls_progress() (
  aside='' stopped_revision='' restored_revision='' has_written=''
  # shellcheck source=/dev/null
  . "$1"
  if [ -z "$aside" ] || [ ! -d "$aside/member" ]; then
    echo "stopped $stopped_revision"
  elif [ -n "$has_written" ]; then
    echo "halted $has_written"
  else
    echo "exchanged $restored_revision"
  fi
)
