# The change would spread one member's data to the others, or restart members that etcd then keeps down.
note=$(compare_data)
case $note in
  agrees) note= ;;
  unknown) ;;
  *) echo "${data_differs}the members' hashes differ at the same revision" >&2 && exit 1 ;;
esac
