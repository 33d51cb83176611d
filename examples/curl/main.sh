#!/usr/bin/env bash
# Publishes its arguments to the topic "orders", and then consumes that topic in a group until it is stopped.
set -euo pipefail
source "$(dirname "$0")/connection.sh"

for text in "$@"; do
  id=$(openssl rand -hex 16)
  request=$(jq -n --arg text "$text" --arg id "$id" '{topic: "orders", messages: [{key: "table-7", $text}], idempotencyKey: $id}')
  call Publish "$request" > /dev/null
done

member=$(openssl rand -hex 16)
stopping=false leave=false cursor='""'
trap 'stopping=true' INT TERM
until $leave; do
  leave=$stopping # The last call only commits and leaves the group.
  request='{"topic": "orders", "group": "baristas", "memberId": "'$member'", "asText": true, "cursor": '"$cursor"', "leave": '$leave'}'
  response=$(trap '' INT TERM; call Pull "$request") || { # A signal lets the call finish.
    (($? == outage)) && ! $stopping && continue
    exit 1
  }
  jq -r '.warnings[]?' <<< "$response" >&2
  jq -r '.messages[]? | "\(.key // ""): \(.text // .data // "")"' <<< "$response"
  cursor=$(jq .cursor <<< "$response") # The next call commits these messages.
done
