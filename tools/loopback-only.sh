#!/usr/bin/env bash
# tools/loopback-only.sh COMMAND...
# Runs a command in a network namespace with loopback and a default route that leads nowhere. Fails if the
# command fails or if a packet tries to leave, and prints the destinations of such packets. Needs root,
# iproute2 and nftables.
set -euo pipefail

if [[ ${DISGOVER_LOOPBACK_ONLY:-} != inside ]]; then
  DISGOVER_LOOPBACK_ONLY=inside exec unshare --net "$0" "$@"
fi
unset DISGOVER_LOOPBACK_ONLY

ip link set lo up
# Nothing listens at the other end of the veth pair. Packets are routed as usual, and dropped there.
ip link add out type veth peer name nowhere
ip address add 198.18.0.1/15 dev out
ip address add 2001:2::1/48 dev out nodad
ip link set nowhere up
ip link set out up
ip route add default dev out
ip -6 route add default dev out
nft -f - <<'RULES'
table inet outward {
  set hosts4 { type ipv4_addr . inet_service; flags dynamic; size 1024; }
  set hosts6 { type ipv6_addr . inet_service; flags dynamic; size 1024; }
  chain output {
    type filter hook output priority 0;
    oifname "lo" accept
    meta l4proto != { tcp, udp } drop
    add @hosts4 { ip daddr . th dport }
    add @hosts6 { ip6 daddr . th dport }
    meta l4proto tcp reject with tcp reset
    reject
  }
}
RULES

status=0
"$@" || status=$?
hosts=$(nft list table inet outward | grep -A 100 'elements =' | grep -oE '[0-9a-f.:]+ \. [0-9]+' || true)
if [[ -n $hosts ]]; then
  printf 'tried to leave loopback, to address . port:\n%s\n' "$hosts" >&2
  exit 1
fi
exit "$status"
