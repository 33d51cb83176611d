# Logs in over TLS, and retries calls. Each attempt has its own connection, so a silent one costs only that attempt.

outage=75
has_worked=false

# Sends the same request for 90 s, and then returns $outage. curl's own --retry either skips broken connections or retries every error.
call() {
  local deadline=$((SECONDS + 90))
  # A subshell cannot keep this variable, but a cursor also shows that an earlier call has succeeded.
  [[ $2 == *'"cursor": "'[!\"]* ]] && has_worked=true
  while ((SECONDS < deadline)); do
    reply=$(curl -sS --max-time 20 --cacert "$FLEETMQ_TLS_CA" --user "$FLEETMQ_USER:$FLEETMQ_PASSWORD" \
      --json @- --write-out ' %{http_code}' "$FLEETMQ_URL/fleetmq.v1.MessageService/$1" <<< "$2") || reply='no response'
    case $reply in
      '{'*200) has_worked=true; echo "${reply% *}"; return ;;
      # An oversized request also gets 429, but is not marked as retriable.
      *'"retriable":true'*429 | *50[234] | 'no response') echo "retrying: $reply" >&2; sleep 1 ;;
      '{"code":"'* | *413) echo "$1 failed: $reply" >&2; return 1 ;;
      # Anything else is a proxy's, such as Traefik's 404 during a restart. At first, it may mean a wrong URL.
      *) echo "$1 did not reach a gateway: $reply" >&2; $has_worked || return 1; sleep 1 ;;
    esac
  done
  echo "$1 has failed for 90 s" >&2
  return $outage
}
