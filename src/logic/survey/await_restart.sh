# await_restart: waits up to 15 s while systemd is between two states of etcd, and fails if it is not.
# An etcd that is being stopped may still answer, but says nothing about the next one. And an etcd that waits for
# a quorum runs into its unit's start timeout, and is not stopped: systemd starts it again after a pause.
await_restart() (
  # An empty line separates two units.
  is_between() {
    case $(systemctl show '*etcd*.service' -p ActiveState,Result 2>/dev/null) in
      *=deactivating* | *Result=timeout?ActiveState=activating* | *ActiveState=activating?Result=timeout*) ;;
      *) false ;;
    esac
  }
  is_between || exit 1
  end=$(($(date +%s) + 15))
  while is_between && [ "$(date +%s)" -lt "$end" ]; do sleep 0.2; done
)
