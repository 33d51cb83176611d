# Logs in over TLS, and retries calls. Each attempt has its own connection, so a silent one costs only that attempt.

outage=75

# Sends the same request for 90 s, and then returns $outage. curl's own --retry either skips broken connections or retries every error.
call() {
  local deadline=$((SECONDS + 90))
  while ((SECONDS < deadline)); do
    reply=$(curl -sS --max-time 20 --cacert "$FLEETMQ_TLS_CA" --user "$FLEETMQ_USER:$FLEETMQ_PASSWORD" \
      --json @- --write-out ' %{http_code}' "$FLEETMQ_URL/fleetmq.v1.MessageService/$1" <<< "$2") || reply='no response'
    case $reply in
      *200) echo "${reply% *}"; return ;;
      # An oversized request also gets 429, but is not marked as retriable.
      *'"retriable":true'*429 | *50[234] | 'no response') echo "retrying: $reply" >&2; sleep 1 ;;
      *) echo "$1 failed: $reply" >&2; return 1 ;;
    esac
  done
  echo "$1 has failed for 90 s" >&2
  return $outage
}
