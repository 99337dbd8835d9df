[ -e @PROFILE@ ] || { echo '@PROFILE@ does not exist'; exit 1; }
if (
@PROFILE_MATCHES@
) >/dev/null; then :
elif @PROFILE_IS_MANAGED@; then echo '@PROFILE@ is from an older quorate'; exit @OUTDATED@
else echo '@PROFILE@ has other content'; exit 1
fi
@CHECK_MODE@
(
@WRAPPER_MATCHES@
[ -x @WRAPPER@ ]) >/dev/null && exit 0
# An etcdctl of your own stays.
[ ! -e @WRAPPER@ ] || @WRAPPER_IS_MANAGED@ || exit 0
echo '@WRAPPER@ is missing, or from an older quorate'; exit @OUTDATED@
