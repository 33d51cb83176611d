/** The machines, the proxy and the store that the shop runs on, as their operator sees them. */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Client, connect } from '@fleetmq/client/node';
import { commandOf, type Release } from '../installs.ts';
import { Daemon } from './daemon.ts';
import { Disk } from './disk.ts';
import { createBridge, createSharedNetwork, MachineNetwork } from './network.ts';
import { Service } from './service.ts';
import { hosts, proxyHost, settingsOf } from './settings.ts';
import { Store } from './store.ts';
import { Traefik } from './traefik.ts';

export interface Machine {
  readonly disk: Disk;
  /** Only in a site that grows. */
  readonly network: MachineNetwork | undefined;
  readonly services: readonly Service[];
}

const storeTunnel = join(import.meta.dirname, 'store-tunnel.ts');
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
  readonly #urls: readonly string[];
  readonly #firstServices: readonly Service[];
  readonly #certifiedRoles: readonly string[];

  constructor({ isCluster, grows, release, group, limitBytes }) {
    const roles = isCluster ? ['controller', 'broker', 'gateway'] : ['server'];
    const used = isCluster || grows ? hosts : hosts.slice(0, 1);
    if (grows) createBridge();
    else createSharedNetwork();
    this.proxy = new Traefik(isCluster ? hosts : hosts.slice(0, 1));
    this.release = release;
    this.limitBytes = limitBytes;
    this.#certifiedRoles = isCluster ? roles : ['gateway'];
    this.#urls = used.map((host) => `https://${host}:7600`);
    this.machines = used.map((host, index) => {
      const id = index + 1;
      const disk = new Disk(join(tmpdir(), `disk-${id}`));
      const network = grows ? new MachineNetwork(id) : undefined;
      if (grows) new Daemon(`store-tunnel-${id}`, [...network.enter, process.execPath, storeTunnel]);
      const services = roles.map((role) => {
        const settings = settingsOf(role, id, join(disk.path, 'data', role));
        return new Service({ role, id, host, settings, group, limitBytes, enter: network?.enter });
      });
      return { disk, network, services };
    });
    this.services = roles.flatMap((_, index) => this.machines.map(({ services }) => services[index]));
    this.#firstServices = grows ? this.machines[0].services : this.services;
  }

  async open(): Promise<void> {
    writeFileSync('admin.password', administrator.password);
    await Promise.all([this.store.start(), this.fleetmq('certs ca').then(() => this.issueCertificates())]);
    this.proxy.start();
    await this.start(this.#firstServices);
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
      FLEETMQ_URL: this.#urls.join(),
      FLEETMQ_TLS_CA: 'certs/ca.crt',
      FLEETMQ_USER: administrator.username,
      FLEETMQ_PASSWORD: administrator.password,
    };
    const { stdout } = await promisify(execFile)(program, args, { env, timeout: 300_000 });
    return stdout;
  }

  /** Connects as the administrator. The client knows every gateway, and begins with the one at index `first`. */
  connect(first = 0): Promise<Client> {
    const url = [...this.#urls.slice(first), ...this.#urls.slice(0, first)].join();
    const tls = { ca: readFileSync('certs/ca.crt') };
    return connect({ url, tls, auth: administrator, timeoutMs: 120_000 });
  }
}
