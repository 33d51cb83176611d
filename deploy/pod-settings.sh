#!/bin/sh
# Prints the configuration file with which a pod of the Helm chart starts instead of its own, which is $POD_SETTINGS. It prints
# nothing if the pod's own settings are valid, or if it has no others that are.
#
# Invalid settings must stop the pod with the highest ID, because that is what halts a rolling update and makes it fail.
directory=$(dirname "$POD_SETTINGS")
role=$(basename "$POD_SETTINGS" .yaml)

is_invalid() {
  fleetmq server --role "$role" --config "$1" --check-config >&2
  [ $? = 2 ]
}

try() {
  if [ ! -f "$1" ] || cmp -s "$1" "$POD_SETTINGS" || is_invalid "$1"; then return; fi
  echo "fleetmq: the pod's own settings are invalid, so it starts with those in $1" >&2
  echo "$1"
  exit
}

is_invalid "$POD_SETTINGS" || exit 0

# Kubernetes does not replace a pod that cannot start, so only the ConfigMap can bring it a correction or a rollback.
try "$directory/latest.yaml"

# Kubernetes recreates a deleted pod from the newest revision, even if the update has halted before its turn.
if [ "$role" != gateway ] && [ "$FLEETMQ_NODE_ID" -lt "$(cat "$directory/replicas")" ]; then
  try "$directory/previous.yaml"
fi
