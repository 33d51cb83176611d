#!/usr/bin/env bash
# Publishes its arguments to the topic "orders", and then consumes that topic in a group until it is stopped.
set -euo pipefail

# Sends the same request for 90 s. curl's own --retry either skips broken connections or retries every error.
call() {
  local deadline=$((SECONDS + 90))
  while ((SECONDS < deadline)); do
    reply=$(curl -sS --max-time 20 --cacert "$FLEETMQ_TLS_CA" --user "$FLEETMQ_USER:$FLEETMQ_PASSWORD" \
      --json "$2" --write-out ' %{http_code}' "$FLEETMQ_URL/fleetmq.v1.MessageService/$1") || reply='no response'
    case $reply in
      *200) echo "${reply% *}"; return ;;
      *429 | *50[234] | 'no response') echo "retrying: $reply" >&2; sleep 1 ;;
      *) break ;;
    esac
  done
  echo "$1 failed: $reply" >&2
  return 1
}

for text in "$@"; do
  id=$(openssl rand -hex 16)
  request=$(jq -n --arg text "$text" --arg id "$id" '{topic: "orders", messages: [{key: "table-7", $text}], idempotencyKey: $id}')
  call Publish "$request" > /dev/null
done

stopping=false leave=false cursor='""'
trap 'stopping=true' INT TERM
until $leave; do
  leave=$stopping # The last call only commits and leaves the group.
  request='{"topic": "orders", "group": "baristas", "asText": true, "cursor": '"$cursor"', "leave": '$leave'}'
  response=$(trap '' INT TERM; call Pull "$request") # A signal lets the call finish.
  jq -r '.warnings[]?' <<< "$response" >&2
  jq -r '.messages[]? | "\(.key // ""): \(.text // .data // "")"' <<< "$response"
  cursor=$(jq .cursor <<< "$response") # The next call commits these messages.
done
