# The manual's practice machines are those of this test.
quorate() (
  case "$*" in
    practice* | 'course test '*) set -- "$@" --dir "$LAB" --subnet "$NET.0" ;;
  esac
  case " $* " in *' practice '*) export QUORATE_PRACTICE_DIR="$LAB" ;; esac
  command quorate "$@"
)

# delete_machines: keeps the link to the image, which would take minutes to build.
delete_machines() {
  tar -cf image.tar -C "$LAB" image .quorate-practice
  quorate practice delete
  link_image
}

# link_image: after `delete_machines`, and any later command that has deleted the lab's folder.
link_image() { mkdir "$LAB" && tar -xf image.tar -C "$LAB"; }

# toml_block PAGE NUMBER
toml_block() { awk -v wanted="$2" '/^```/ { is_inside = $0 == "```toml" && ++count == wanted; next } is_inside' "$ROOT/docs/$1"; }
