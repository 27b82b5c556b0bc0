#!/bin/sh
# Runs in a node of the driver uml, and makes up for the hardware that User Mode Linux lacks.
#
#   cards NAME=MAC...   A card of this kernel always has a link. So each one goes into a namespace of its own, and the
#                       node gets a veth that leads to it.
#   listen              Act on what monitor.py sends.
set -eu

cards() {
  ip netns add lab
  ip netns exec lab sysctl --quiet --ignore net.ipv6.conf.default.disable_ipv6=1
  number=0
  for card in "$@"; do
    name=${card%=*} wire=vec$number
    number=$((number + 1))
    ip link set "$wire" netns lab
    ip link add "$name" address "${card#*=}" type veth peer name "$name" netns lab mtu 9000
    printf 'link set %s up\n' "$wire" "$name" | ip -netns lab -batch -
    printf 'qdisc add dev %s ingress\nfilter add dev %s ingress matchall action mirred egress redirect dev %s\n' \
      "$wire" "$wire" "$name" "$name" "$name" "$wire" | tc -netns lab -batch -
  done
}

listen() {
  while read -r word card; do
    case $word in
      up | down) ip -netns lab link set "$card" "$word" ;;
      poweroff) systemctl --no-block poweroff ;;
    esac
  done </dev/ttyS0
}

"$@"
