#!/bin/sh
# Prints an interface other than BRIDGE with a route that overlaps SUBNET/24: `conflict.sh SUBNET [BRIDGE]`.
# quorate runs this text; scripts/try runs the file before quorate is compiled.
PATH=$PATH:/usr/sbin:/sbin
# `match` lists the routes that cover the subnet, and `root` those inside it.
for relation in match root; do
  ip -4 -o route show table all "$relation" "$1/24" 2>/dev/null
done | awk -v bridge="${2:-}" '
  # Default routes do not conflict, and neither do the two halves that VPNs install.
  /(^| )(default|[0-9.]+\/[0-7]) / { next }
  {
    device = "a route without an interface"
    for (i = 1; i < NF; i++) if ($i == "dev") device = $(i + 1)
    if (device != bridge) { print device; exit }
  }'
