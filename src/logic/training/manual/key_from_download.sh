# Succeeds if anyone can read $file because the user's own copy has that mode, as after a download.
# The handout's cp keeps it.
for mode in "$(stat -c %a "$file")" "$(as_user stat -c %a "$home/${file##*/}")"; do
  case $mode in *[4-7]) ;; *) exit 1 ;; esac
done
