# Prints the settings file without the keys that match $managed, and without quorate's comments.
other_lines() {
  awk -v ours="^[ \t]*${managed}[ \t]*=|^$joined_comment${key_list:+|^$key_list}" \
    '!more { drop = $0 ~ ours } { more = /\\$/ } !drop' /etc/default/etcd
}
