[ -e "$profile" ] || { echo "$profile does not exist"; exit 1; }
sums=$(sha256sum "$profile" "$wrapper" 2>/dev/null)
case $sums in
  *"$profile_sha256  $profile"*) ;;
  *)
    profile_is_managed || { echo "$profile has other content"; exit 1; }
    echo "$profile is out of date"; exit "$outdated" ;;
esac
mode=$(stat -c %a "$profile")
case $mode in *[4567]) ;; *) echo "$profile cannot be read by etcd: mode $mode"; exit 1 ;; esac
case $sums in *"$wrapper_sha256  $wrapper"*) [ ! -x "$wrapper" ] || exit 0 ;; esac
can_replace_wrapper || exit 0
echo "$wrapper is missing, or out of date"; exit "$outdated"
