/** The site's private network. Its machines share the run's network namespace, or each have their own on a bridge. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hosts, proxyHost } from './settings.ts';

/** Chromium counts as offline if it finds only the loopback interface. */
export function createSharedNetwork(): void {
  ip([
    'link add site type veth peer name site-peer',
    ...[...hosts, proxyHost].map((host) => `address add ${host}/32 dev site`),
    ...['lo', 'site', 'site-peer'].map((link) => `link set ${link} up`),
  ]);
}

/** Without a hardware address of its own, a bridge would borrow that of a port, and change it when the port is cut. */
export function createBridge(): void {
  ip([
    'link add site address 02:00:00:00:00:01 type bridge',
    `address add ${proxyHost}/24 dev site`,
    'link set lo up',
    'link set site up',
  ]);
}

export class MachineNetwork {
  /** The words that run a command in this namespace. */
  readonly enter: readonly string[];
  readonly #port: string;

  constructor(id: number) {
    const file = join(tmpdir(), `network-${id}`);
    this.enter = ['nsenter', `--net=${file}`];
    this.#port = `machine-${id}`;
    writeFileSync(file, '');
    execFileSync('unshare', [`--net=${file}`, 'true']);
    ip([`link add ${this.#port} up type veth peer name eth0 netns ${file}`]);
    ip([`address add ${hosts[id - 1]}/24 dev eth0`, 'link set lo up', 'link set eth0 up'], this.enter);
    this.connect();
  }

  connect(): void {
    ip([`link set ${this.#port} master site`]);
  }

  /** The link stays up, so packets vanish in both directions. */
  cut(): void {
    ip([`link set ${this.#port} nomaster`]);
  }
}

function ip(commands: readonly string[], enter: readonly string[] = []): void {
  const [program, ...args] = [...enter, 'ip', '-batch', '-'];
  execFileSync(program, args, { input: commands.join('\n') });
}
