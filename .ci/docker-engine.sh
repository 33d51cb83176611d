# shellcheck shell=bash disable=SC2034
# Functions that start and stop a temporary Docker engine, for .ci/compose.
#
# An engine rewrites the forwarding rules of its network, so this one has its own network namespace, which slirp4netns connects to
# the outside. It also has its own processes and mounts, so that one signal ends all its containers.

engine_pid=
engine_uplink_pid=
engine_cgroup=
engine_problem=

is_engine_running() {
  timeout 20 docker info >/dev/null 2>&1
}

# Keeps the engine's data in the new directory $1, and its containers in the cgroup $2. Points `docker` to the engine.
# If this machine cannot run containers, returns 1 with the reason in $engine_problem.
start_engine() {
  local directory=$1 program
  engine_problem="starting one needs root"
  [ "$(id -u)" = 0 ] || return 1
  for program in dockerd slirp4netns unshare nsenter; do
    engine_problem="$program is not installed"
    command -v "$program" >/dev/null || return 1
  done

  mkdir "$directory"
  engine_cgroup=$2
  unset DOCKER_CONTEXT DOCKER_TLS_VERIFY
  export DOCKER_HOST="unix://$directory/socket"
  export -f run_dockerd
  unshare --net --pid --mount-proc --kill-child bash -ec 'run_dockerd "$@"' - "$@" >"$directory/log" 2>&1 &
  engine_pid=$!
  await_process "$engine_pid" dockerd "$directory/log" is_engine_running || return 1

  slirp4netns --configure --disable-host-loopback --ready-fd 3 "$engine_pid" tap0 \
    3>"$directory/uplink-ready" >"$directory/uplink-log" 2>&1 &
  engine_uplink_pid=$!
  await_process "$engine_uplink_pid" slirp4netns "$directory/uplink-log" test -s "$directory/uplink-ready" || return 1

  # Some sandboxes let an engine start, and then refuse its containers.
  run_probe_container >"$directory/probe-log" 2>&1 && return 0
  engine_problem="a new one cannot run containers: $(tail -n 1 "$directory/probe-log")"
  return 1
}

# This is the first process of the namespaces. It takes the arguments of `start_engine`.
run_dockerd() {
  local path
  # The engine uses these paths whatever its flags say.
  for path in /etc/docker /opt/containerd /run/containerd /run/docker; do
    mount -t tmpfs -o X-mount.mkdir tmpfs "$path"
  done
  # At this address, slirp4netns forwards to the machine's resolver, even if that one listens on loopback.
  echo 'nameserver 10.0.2.3' >"$1/resolv.conf"
  mount --bind "$1/resolv.conf" /etc/resolv.conf
  ip link set lo up
  dockerd --host "$DOCKER_HOST" --data-root "$1/data" --exec-root "$1/run" --pidfile "$1/pid" \
    --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent "/$2"
}

# Waits up to a minute for a command to succeed. The arguments are the ID, name and log of the process that it depends on,
# followed by the command.
await_process() {
  local pid=$1 name=$2 log=$3 deadline=$((SECONDS + 60))
  shift 3
  until "$@"; do
    if ! kill -0 "$pid" 2>/dev/null || ((SECONDS > deadline)); then
      engine_problem="$name did not start: $(tail -n 1 "$log")"
      return 1
    fi
    sleep 0.5
  done
}

# Docker's init program is linked statically, so it can run in an empty image.
run_probe_container() {
  tar -c --files-from /dev/null | timeout 60 docker import - empty &&
    timeout 60 docker run --rm --volume "$(command -v docker-init):/init:ro" empty /init --version
}

# Runs a command where the ports that containers publish on loopback can be reached.
in_engine_network() {
  if [ -z "$engine_pid" ]; then "$@"; else nsenter --target "$engine_pid" --net "$@"; fi
}

# Does nothing unless `start_engine` has started one. The caller removes the directory.
stop_engine() {
  local pid deadline=$((SECONDS + 30))
  [ -n "$engine_pid" ] || return 0
  for pid in $engine_uplink_pid $engine_pid; do
    { kill -KILL "$pid" && wait "$pid"; } 2>/dev/null || true
  done
  # A cgroup cannot be removed before its processes have ended.
  until find /sys/fs/cgroup -depth -type d -path "*/$engine_cgroup*" -delete 2>/dev/null || ((SECONDS > deadline)); do
    sleep 0.5
  done
}
