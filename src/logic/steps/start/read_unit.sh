ActiveState='' SubState='' MainPID='' InactiveExitTimestampMonotonic=''
read_unit() { eval "$(systemctl show etcd -p ActiveState,SubState,MainPID,InactiveExitTimestampMonotonic)"; }
