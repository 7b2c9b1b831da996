#!/usr/bin/env bash
# tools/loopback-only.sh tools/like-a-mac.sh COMMAND...
# Runs a command on what a developer's Mac offers: only 127.0.0.1 answers, the loopback has no broadcast, the temporary
# directory is a symbolic link, and the PATH has only Node.js and the shell that npm needs.
set -euo pipefail

if ! ip link show nowhere >/dev/null 2>&1; then
  echo 'this script changes the loopback: run it inside tools/loopback-only.sh' >&2
  exit 64
fi
ip address delete 127.0.0.1/8 dev lo
ip address add 127.0.0.1/32 dev lo
# A connection to another address of the loopback hangs.
ip route add 127.0.0.0/8 dev lo
nft 'add table ip mac; add chain ip mac input { type filter hook input priority 0; }'
nft 'add rule ip mac input ip daddr 127.0.0.0/8 ip daddr != 127.0.0.1 drop'

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
mkdir "$folder/bin" "$folder/private"
ln -s private "$folder/tmp"
for program in node npm npx sh; do ln -s "$(command -v $program)" "$folder/bin/"; done
# Outside CI, a test that lacks a program is skipped.
env -u CI -u DISGOVER_CONDA PATH="$folder/bin" TMPDIR="$folder/tmp" "$@"
