# etcdctl can only clear all alarms at once.
alarms=$(ctl "$own" alarm list) || exit 1
! echo "$alarms" | grep CORRUPT || exit 1
ctl "$own" alarm disarm
