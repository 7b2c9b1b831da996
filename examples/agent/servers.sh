#!/bin/sh
# Registers a server, and prints the list of all servers:
#   sh examples/agent/servers.sh web 10.0.0.7:80
agent=${DISGOVER_AGENT:-http://127.0.0.1:8642}
name=${1:?the name of a service} address=${2:?HOST:PORT of the server}
curl --silent --show-error --fail-with-body "$agent/registry/register_instance" \
  --data "{\"app_name\": \"$name\", \"address\": \"$address\", \"last_update\": $(date +%s)}" &&
  curl --silent --show-error --fail-with-body "$agent/registry/list"
