# Prints the settings file without the keys that match $managed, and without the comment $key_list.
other_lines() {
  awk -v ours="^[ \t]*${managed}[ \t]*=${key_list:+|^$key_list}" \
    '!more { drop = $0 ~ ours } { more = /\\$/ } !drop' /etc/default/etcd
}
