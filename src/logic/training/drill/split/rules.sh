# Only these routing rules are quorate's. The number 237 marks them.
rule='pref 1 type blackhole protocol 237'
remove_rules="while ip -4 rule del $rule || ip -6 rule del $rule; do :; done 2>/dev/null"
has_rules() {
  { ip -4 rule show pref 1; ip -6 rule show pref 1; } 2>/dev/null | grep -q 'blackhole proto 237'
}
