# Sets up the new etcd cluster @NAME@ (ID @CLUSTER_ID@).
# For @BASIS@.
#
# This manifest contains no private keys. First copy these files, with mode 0600:
@COPIES@
@MIRROR_LOGIN@
@AFTER@
@SECRETS@
#
# Then run `puppet apply` with it on every machine, in any order. It never replaces a file's
# content and never restarts etcd. For later changes, use `quorate up`.

class quorate_etcd (
  Enum[@MEMBERS@] $member = $facts['networking']['hostname'],
) {
  $text = quorate_etcd_text($member)

  File { owner => 'root', group => 'root', mode => '0644', replace => false }
  Exec { provider => shell, path => '/usr/sbin:/usr/bin:/sbin:/bin', timeout => 1200 }

@RESOURCES@
}

include quorate_etcd

# File contents and scripts.
function quorate_etcd_text(String $member) {
  $shared = {
@SHARED_TEXTS@
  }
  $by_member = {
@MEMBER_TEXTS@
  }
  $shared + $by_member[$member]
}
