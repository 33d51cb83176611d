#!/bin/bash
# `healthcheck.sh PORT [PATH]` exits with 0 if the ops listener on that port passes the check at PATH, and otherwise prints why not.
# The default is /healthz, so that a full disk does not keep Compose from starting the gateway, which is needed to free space.
# It uses only Bash's built-ins, because starting Node for each check costs more CPU time than an idle service uses.
exec 3<>"/dev/tcp/127.0.0.1/${1:?usage: healthcheck.sh PORT [PATH]}" || exit 1
printf 'GET %s HTTP/1.0\r\n\r\n' "${2:-/healthz}" >&3
read -r -t 4 -d '' -u 3 response
[[ $response == 'HTTP/1.1 200 '* ]] && exit 0
echo "not ready: ${response#*$'\r\n\r\n'}" >&2
exit 1
