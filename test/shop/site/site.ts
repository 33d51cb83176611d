/** The machines, the proxy and the store that the shop runs on, as their operator sees them. */
import { execFile, execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Client, connect } from '@fleetmq/client/node';
import { commandOf, type Release } from '../installs.ts';
import { Disk } from './disk.ts';
import { Service } from './service.ts';
import { hosts, proxyHost, settingsOf } from './settings.ts';
import { Store } from './store.ts';
import { Traefik } from './traefik.ts';

export interface Machine {
  readonly disk: Disk;
  readonly services: readonly Service[];
}

const administrator = { username: 'admin', password: 'the password of the administrator' };

export class Site {
  readonly proxy: Traefik;
  readonly store = new Store();
  readonly machines: readonly Machine[];
  /** In the order of a rolling restart. */
  readonly services: readonly Service[];
  /** What is installed, and so runs after the next start. */
  release: Release;
  /** The memory limit of each service. */
  readonly limitBytes: number;
  /** The operator does not go through the proxy. */
  readonly #url: string;
  readonly #certifiedRoles: readonly string[];

  constructor({ isCluster, release, group, limitBytes }) {
    const roles = isCluster ? ['controller', 'broker', 'gateway'] : ['server'];
    const used = isCluster ? hosts : hosts.slice(0, 1);
    this.proxy = new Traefik(used);
    this.release = release;
    this.limitBytes = limitBytes;
    this.#certifiedRoles = isCluster ? roles : ['gateway'];
    this.#url = used.map((host) => `https://${host}:7600`).join();
    this.machines = used.map((host, index) => {
      const id = index + 1;
      const disk = new Disk(join(tmpdir(), `disk-${id}`));
      const services = roles.map((role) => {
        const settings = settingsOf(role, id, join(disk.path, 'data', role));
        return new Service({ role, id, host, settings, group, limitBytes });
      });
      return { disk, services };
    });
    this.services = roles.flatMap((_, index) => this.machines.map(({ services }) => services[index]));
  }

  async open(): Promise<void> {
    createNetwork();
    writeFileSync('admin.password', administrator.password);
    await Promise.all([this.store.start(), this.fleetmq('certs ca').then(() => this.issueCertificates())]);
    this.proxy.start();
    await this.start(this.services);
  }

  async issueCertificates(): Promise<void> {
    const names = [...hosts, proxyHost].join();
    for (const role of this.#certifiedRoles) await this.fleetmq(`certs node ${role} --host ${names} --force`);
  }

  async start(services: readonly Service[]): Promise<void> {
    const start = async (service: Service) => {
      await service.start(commandOf(this.release), { ...process.env, ...this.store.env });
      if (service.servesClients) this.proxy.add(service.host);
    };
    await Promise.all(services.map(start));
  }

  async stop(services: readonly Service[], signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const stop = async (service: Service) => {
      await service.stop(signal);
      if (service.servesClients) this.proxy.remove(service.host);
    };
    await Promise.all(services.map(stop));
  }

  /** Runs the installed command as the administrator, and returns its output. */
  async fleetmq(line: string): Promise<string> {
    const [program, ...args] = [...commandOf(this.release), ...line.split(' ')];
    const env = {
      ...process.env,
      FLEETMQ_URL: this.#url,
      FLEETMQ_TLS_CA: 'certs/ca.crt',
      FLEETMQ_USER: administrator.username,
      FLEETMQ_PASSWORD: administrator.password,
    };
    const { stdout } = await promisify(execFile)(program, args, { env, timeout: 300_000 });
    return stdout;
  }

  /** Connects as the administrator. */
  connect(): Promise<Client> {
    const tls = { ca: readFileSync('certs/ca.crt') };
    return connect({ url: this.#url, tls, auth: administrator, timeoutMs: 120_000, strict: true });
  }
}

/** Chromium counts as offline if it finds only the loopback interface. */
function createNetwork(): void {
  const commands = [
    'link add site type veth peer name site-peer',
    ...[...hosts, proxyHost].map((host) => `address add ${host}/32 dev site`),
    ...['lo', 'site', 'site-peer'].map((link) => `link set ${link} up`),
  ];
  execFileSync('ip', ['-batch', '-'], { input: commands.join('\n') });
}
