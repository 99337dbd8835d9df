# Prints the revision of the last stored key, from the output of `snapshot status -w json`.
last_key_revision() { sed -n 's/^{"hash.*"revision":\([0-9]*\).*/\1/p'; }

# revision_in DATABASE: takes the same input. Compaction can remove the last key, if that was a
# deletion, so the compacted revision counts too. Its value follows its key: 8 bytes, '_', 8 zeros.
revision_in() (
  revision=$(last_key_revision | grep .) || exit 0
  for offset in $(LC_ALL=C grep -aboz edCompactRev "$1" | tr '\0' '\n' | cut -d : -f 1); do
    value=$(od -An -v -tx1 -j $((offset + 12)) -N 17 "$1" | tr -d ' \n')
    case $value in 00??????????????5f0000000000000000)
      compacted=$((0x${value%5f*}))
      [ "$compacted" -le "$revision" ] || revision=$compacted ;;
    esac
  done
  echo "$revision"
)
