#!/usr/bin/env bash
# Runs the jobs of the queue "emails", one at a time, until it is stopped.
set -euo pipefail
source "$(dirname "$0")/connection.sh"

# Reads a job from its input, and fails it by failing.
handle() {
  jq -r 'if .text == "" then error("the address is not text") else "sent to \(.text)" end'
}

work() {
  local response
  response=$(call Work "$(jq '. + {queue: "emails", asText: true}' <<< "$1")") || return
  jq -r '.warnings[]' <<< "$response" >&2
  echo "$response"
}

# Sends a request, runs its job while extending the lease, and prints the next request.
round() {
  trap '' INT TERM # A signal lets the round finish.
  response=$(work "$1") || return
  local since=$SECONDS request=$(jq '{cursor}' <<< "$response")
  jq '.jobs[]' <<< "$response" | handle >&3 &
  local running=$! third=$(jq '.lease | rtrimstr("s") | tonumber / 3 | floor' <<< "$response")
  while kill -0 $running 2> /dev/null; do
    sleep 0.1
    if ((SECONDS - since >= third)); then
      since=$SECONDS
      extended=$(work "$(jq '.extend = true' <<< "$request")") && request=$(jq '{cursor}' <<< "$extended")
    fi
  done
  if wait $running; then
    echo "$request"
  else
    local error="the handler exited with $?" ref=$(jq -r '.jobs[0].ref' <<< "$response")
    jq --arg ref "$ref" --arg error "$error" '.failed = [{$ref, $error}]' <<< "$request"
  fi
}

exec 3>&1 # The handler's output.
stopping=false request='{"extend": true}' # With a cursor, a retry gets the job of a lost response.
trap 'stopping=true' INT TERM
until $stopping; do
  if next=$(round "$request"); then # Completes the previous job, unless it has failed.
    request=$next
  elif (($? != outage)) || $stopping; then
    exit 1
  fi
done
work "$(jq '.leave = true | del(.extend)' <<< "$request")" > /dev/null
