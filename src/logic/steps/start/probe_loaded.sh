unit=$(systemctl show etcd -p LoadState,NeedDaemonReload,DropInPaths)
is_loaded=yes
case $unit in *NeedDaemonReload=yes*) is_loaded= ;; esac
# systemd does not notice the first drop-in of a folder by itself. It reads none while the unit has no file.
for file in /etc/systemd/system/etcd.service.d/*.conf /etc/systemd/system/service.d/*.conf /run/systemd/system/etcd.service.d/*.conf; do
  case $unit in *"/${file##*/}"* | *LoadState=not-found*) ;; *) [ ! -e "$file" ] || is_loaded= ;; esac
done
[ -n "$is_loaded" ] || { echo 'systemd has not reloaded the unit since it changed'; exit 1; }
