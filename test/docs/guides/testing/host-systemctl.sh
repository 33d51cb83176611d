#!/bin/bash
# The `systemctl` of a host (host.ts). It applies a unit's user, directories, variables and restart policy, as systemd.service(5)
# and systemd.exec(5) describe them. The output since a unit was last started is in /run/units/UNIT.log.
set -uo pipefail
[ "$UID" = 0 ] || { echo 'Access denied' >&2; exit 1; }

setting() {
  local template=${unit/@*/@}
  cat "/etc/systemd/system/$template.service" "/etc/systemd/system/$unit.service.d/"*.conf 2>/dev/null |
    sed -n "s/%i/${unit#*@}/g; s/^$1=//p"
}

supervise() {
  local user code
  user=$(setting User)
  install -d -o "$user" -g "$user" -m "$(setting StateDirectoryMode)" "/var/lib/$(setting StateDirectory)"
  cd "$(setting WorkingDirectory)" || exit
  while [ -e "$state.wanted" ]; do
    setpriv --reuid "$user" --regid "$user" --init-groups --no-new-privs --reset-env env $(setting Environment) $(setting ExecStart) 9>&- &
    echo $! >"$state.pid"
    wait $!
    code=$?
    rm "$state.pid"
    echo "exited with status $code"
    [[ " $(setting RestartPreventExitStatus) " == *" $code "* ]] && break
    [ -e "$state.wanted" ] && sleep "$(setting RestartSec)"
  done
  echo 'inactive'
}

# The supervisor inherits the lock, and holds it until it ends.
start() {
  {
    flock --nonblock 9 || return 0
    touch "$state.wanted"
    : >"$state.log"
    setsid "$0" supervise "$unit" </dev/null >>"$state.log" 2>&1 &
  } 9>"$state.lock"
}

stop() {
  rm -f "$state.wanted"
  [ -e "$state.pid" ] && kill "-$1" "$(cat "$state.pid")"
  flock "$state.lock" true
}

verb=$1
shift
for unit in "$@"; do
  [ "$unit" = --now ] && continue
  state=/run/units/$unit
  case $verb in
    start | enable) start ;;
    stop | disable) stop TERM ;;
    restart) stop TERM && start ;;
    # This one is not systemd's. The service ends as in a power failure, and stays down.
    crash) stop KILL ;;
    supervise) supervise ;;
    *) exit 1 ;;
  esac
done
