#!/bin/sh
# `forward_drop.sh CHECK BACKEND…`, in new network and mount namespaces: two hosts on a bridge, whose traffic
# each iptables BACKEND drops. Follows the advice of the script CHECK, and prints what happens.
set -eu
PATH=$PATH:/usr/sbin:/sbin
check=$1
shift

mount -t tmpfs tmpfs /run
echo 1 >/proc/sys/net/bridge/bridge-nf-call-iptables
ip link add qrt-test up type bridge
for host in 1 2; do
  ip netns add host$host
  ip link add link$host up master qrt-test type veth peer name host0 netns host$host
  ip -n host$host address add 192.0.2.$host/24 dev host0
  ip -n host$host link set host0 up
done

# Nothing listens, so a refusal shows that packets pass in both directions.
connect_within() {
  case $(LC_ALL=C ip netns exec host1 timeout "$1" bash -c ': </dev/tcp/192.0.2.2/2380' 2>&1) in
    *refused*) echo reached ;;
    *) echo blocked ;;
  esac
}
advice() { sh "$check" root /run/lab bookworm 3 192.0.2.0 '' | sed -n 's/^firewall|.*|as root, run: //p'; }

connect_within 60
for backend; do "$backend" -P FORWARD DROP; done
connect_within 1

commands=$(advice)
echo "$commands" | cut -d ' ' -f 1
sh -ec "$commands"
connect_within 60
advice
