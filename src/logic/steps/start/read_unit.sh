ActiveState='' SubState='' MainPID=''
read_unit() { eval "$(systemctl show etcd -p ActiveState,SubState,MainPID)"; }
