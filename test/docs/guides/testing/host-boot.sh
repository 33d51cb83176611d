#!/bin/bash
# The first process of a host (host.ts). It installs FleetMQ as docs/operating/deployment.md does, and adds the operator `alex`.
# It must write only to its own mounts, which end with it when its stdin closes. Arguments: the checkout, and Node.
set -euo pipefail
mount -t tmpfs -o mode=755 tmpfs /run
mkdir /run/checkout
touch /run/node
mount --rbind "$1" /run/checkout
mount --bind "$2" /run/node
cp -a /etc /run/etc
mount --bind /run/etc /etc
for directory in /home /root /usr/local/bin /var/lib; do mount -t tmpfs -o mode=755 tmpfs "$directory"; done
mount -t tmpfs tmpfs /dev/shm
ip link set lo up
echo "127.0.0.1 localhost $HOSTNAME" >/run/hosts
mv /run/hosts /etc/hosts

cat >/usr/local/bin/fleetmq <<'END'
#!/bin/bash
NODE_COMPILE_CACHE=/dev/shm/cache-$UID exec /run/node /run/checkout/apps/cli/dist/programs/fleetmq.js "$@"
END
chmod 755 /usr/local/bin/fleetmq
install /run/checkout/test/docs/guides/testing/host-systemctl.sh /usr/local/bin/systemctl
rm -rf /etc/fleetmq /etc/systemd/system/fleetmq*
mkdir -p /etc/fleetmq /etc/systemd/system /run/units
cp /run/checkout/deploy/systemd/*.service /etc/systemd/system

id fleetmq >/dev/null 2>&1 || useradd --no-log-init --system --home-dir /var/lib/fleetmq fleetmq
id alex >/dev/null 2>&1 || useradd --no-log-init --system --home-dir /home/alex alex
install -d -o alex -m 700 /home/alex
echo 'alex ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/alex

echo ready
# Bash reaps orphans while it waits for this.
cat >/dev/null
exit
