/**
 * Stands in for the three machines of the operator's guides, with a loopback address and a directory for each. The reader's
 * terminal is on the first. Its `systemctl` runs the `ExecStart` of the shipped units, and its `journalctl` prints their logs.
 */
import { once } from 'node:events';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fleetmq } from '../../../deploy/testing/command.ts';
import { hasCommand } from '../../../foreign/toolchains.ts';
import { network } from '../../../servers/testing/network.ts';
import type { Guide } from '../../testing/guide.ts';
import { readPage } from '../../testing/markdown.ts';

/** Only Linux has all of 127.0.0.0/8. */
const isEquipped = process.platform === 'linux' && hasCommand('bash', '-c', 'type curl jq openssl script');
export const needsLinux = { skip: !isEquipped && 'needs Linux with curl, jq, openssl and script' };

export const ids = [1, 2, 3];

export async function startMachines(guide: Guide) {
  const pathOn = (id: number, path: string) => join(guide.directory, `root-${id}`, path);
  const fileOf = (id: number, role: string) => pathOn(id, `/etc/fleetmq/${role}.yaml`);
  const services = new Map<string, ReturnType<typeof fleetmq>>();
  const service = (id: number, unit: string) => services.get(`${id} ${unit}`);
  const stopped: ReturnType<typeof fleetmq>[] = [];
  const logs = () => [...stopped, ...services.values()].map((each) => each.stderr()).join('');

  function start(id: number, unit: string) {
    const [, role] = unit.split('@');
    const definition = readPage(`deploy/systemd/${role ? 'fleetmq@' : 'fleetmq'}.service`);
    const [, command] = /^ExecStart=\/usr\/bin\/env fleetmq (.*)$/m.exec(definition);
    const args = command.replaceAll('%i', role).replace('/etc', pathOn(id, '/etc')).split(' ');
    if (service(id, unit)) stopped.push(service(id, unit));
    // A single node has listeners on 127.0.0.1, which other tests share.
    services.set(`${id} ${unit}`, fleetmq(args, role ? {} : { FLEETMQ_LISTEN_CLIENT_PORT: '0' }));
  }

  /** Unlike systemd's, `enable` waits until the services have started, which a reader does before typing the next command. */
  async function systemctl(id: number, line: string) {
    const [verb, ...units] = line.replace(' --now', '').split(' ');
    for (const unit of units) {
      if (verb !== 'enable') await service(id, unit).stop();
      if (verb !== 'disable') start(id, unit);
    }
    if (verb === 'enable') await Promise.all(units.map((unit) => service(id, unit).ready()));
  }

  const server = createServer(async (request, response) => {
    try {
      if (request.url === '/systemctl') await systemctl(1, await text(request));
      response.end(request.url === '/journalctl' ? logs() : '');
    } catch (error) {
      response.writeHead(500).end(error.message);
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  for (const name of ['systemctl', 'journalctl']) {
    const script = `#!/bin/sh\nexec curl -sS --fail-with-body -d "$*" http://127.0.0.1:${server.address().port}/${name}\n`;
    writeFileSync(join(guide.bin, name), script, { mode: 0o755 });
  }
  guide.replace['10.0.0.'] = network;
  for (const path of ['/etc/fleetmq', '/var/lib/fleetmq']) guide.replace[path] = pathOn(1, path);

  return {
    pathOn,
    service,
    logs,
    systemctl,
    /** Saves a block that begins with its file's name, with the changes that the pages describe for the other machines. */
    configure(id: number, block: string) {
      const adapted = block
        .replaceAll('/root-1/', `/root-${id}/`)
        .replace('id: 1', `id: ${id}`)
        .replaceAll(`host: ${network}1`, `host: ${network}${id}`)
        .replace(/-1(?=\.(crt|key))/g, `-${id}`);
      const [, file] = /^# (.*)/.exec(adapted);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, adapted);
    },
    edit(id: number, role: string, change: (text: string) => string) {
      writeFileSync(fileOf(id, role), change(readFileSync(fileOf(id, role), 'utf8')));
    },
    copySecrets(id: number) {
      cpSync(join(guide.directory, `machine-${id}`), pathOn(id, '/etc/fleetmq/secrets'), { recursive: true });
    },
    /** Runs a script that begins with `systemctl`, and that line on the other machines too. */
    async startCluster(script: string) {
      const [, line] = /^systemctl (.*)/.exec(script);
      const [output] = await Promise.all([guide.run(script), systemctl(2, line), systemctl(3, line)]);
      return output;
    },
    async [Symbol.asyncDispose]() {
      server.close().closeAllConnections();
      await Promise.all([...services.values()].map((each) => each.stop('SIGKILL')));
    },
  };
}
