case $(systemctl show etcd -p NeedDaemonReload,DropInPaths) in
  *NeedDaemonReload=yes*) ;;
  *"$drop_in"*) exit 0 ;;
  *) [ -e "$drop_in" ] || exit 0 ;;
esac
echo 'systemd has not reloaded the unit since it changed'
exit 1
