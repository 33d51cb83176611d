#!/bin/sh
# The image's entry point runs `fleetmq` with its arguments. As in Node's own image, it also runs a script or another program.
case ${1-} in
  # `fleetmq server` derives this flag from the memory limit, but a service's own main.ts cannot.
  node | *.ts | *.js | *.mjs) export NODE_OPTIONS="${NODE_OPTIONS---max-semi-space-size=16}" ;;
esac
case ${1-} in
  *.ts | *.js | *.mjs) exec node "$@" ;;
  # A program or shell built-in of the same name, such as /usr/bin/whoami, must not hide a command.
  '' | -* | __complete | acl | backup | bench | broker | certs | cluster | completion | consume | context | controller) ;;
  dev | events | group | help | load | login | logout | partition | produce | query | queue | quota | server | token) ;;
  erase | import | proto | schema | topic | txn | user | whoami) ;;
  *) if command -v "$1" >/dev/null; then exec "$@"; fi ;;
esac
if [ "${1-}" = server ] && [ -n "${POD_SETTINGS-}" ]; then
  fallback=$("$(dirname "$0")/pod-settings.sh")
  if [ -n "$fallback" ]; then set -- "$@" --config "$fallback"; fi
fi
exec fleetmq "$@"
