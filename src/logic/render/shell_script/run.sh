
step preflight
barrier 'the first change'
step certificates
step install
step configure
barrier 'starting etcd'
# This member starts first: the others ask it whether the cluster already exists.
left=$first
step start
begun=$left left=$others
step start
left=$begun$left
# etcd is ready only once there is a quorum, so start all members before waiting for any.
step ready
barrier 'checking the cluster'
left=$verifier
step verify
barrier 'the end'
