/** Runs real `fleetmq server` processes as a cluster. Each machine has a loopback address and a data directory, and uses the default ports. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { fleetmq } from '../../deploy/testing/command.ts';
import { network } from './network.ts';

export interface MachinesOptions {
  /** The addresses without their last number, which is the machine's. */
  readonly network?: string;
  /** Every server gets these. */
  readonly flags?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
  /** The code that the servers run. By default it is this checkout. */
  readonly checkout?: string;
}

/** Disposal kills the servers, and deletes their data. */
export class Machines implements AsyncDisposable {
  readonly directory = mkdtempSync(join(tmpdir(), 'fleetmq-servers-'));
  readonly #options: MachinesOptions;
  readonly #servers = new Map<number, ReturnType<typeof fleetmq>>();
  readonly #clients = new AsyncDisposableStack();

  constructor(options: MachinesOptions = {}) {
    this.#options = options;
  }

  addressOf(machine: number): string {
    return `${this.#options.network ?? network}${machine}`;
  }

  folderOf(machine: number): string {
    return join(this.directory, `machine-${machine}`);
  }

  /** The machine's earlier server must have ended. Resolves with the ready line. If the server exits first, the error has its exit code and its log. */
  start(machine: number, flags: readonly string[] = [], ownEnv = {}) {
    const { flags: shared = [], env, checkout } = this.#options;
    const args = ['server', `--data.folder=${this.folderOf(machine)}`, ...shared, ...flags];
    const server = fleetmq(args, { ...env, ...ownEnv }, undefined, checkout);
    this.#servers.set(machine, server);
    return server.ready();
  }

  /** Starts a cluster's first server. */
  found(machine: number, flags: readonly string[] = [], env = {}) {
    return this.start(machine, [`--cluster.address=${this.addressOf(machine)}`, ...flags], env);
  }

  join(machine: number, { invitation }, flags: readonly string[] = [], env = {}) {
    const file = join(this.directory, `invitation-${machine}`);
    writeFileSync(file, invitation, { mode: 0o600 });
    return this.found(machine, [`--join-file=${file}`, ...flags], env);
  }

  /** Resolves with the exit code and the log of the machine's last server. */
  ended(machine: number) {
    return this.#servers.get(machine).ended;
  }

  async stop(machine: number, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    await this.#servers.get(machine).stop(signal);
  }

  /** Returns a client that knows only this machine at first. It is closed before the servers are. */
  async connect(machine: number, options = {}) {
    const url = `${this.addressOf(machine)}:7600`;
    return this.#clients.use(await connect({ url, discoverGateways: true, timeoutMs: 120_000, ...options }));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await this.#clients.disposeAsync();
    } finally {
      await Promise.all([...this.#servers.values()].map((server) => server.stop('SIGKILL')));
      rmSync(this.directory, { recursive: true });
    }
  }
}

/** Resolves with the list of servers, once the cluster has nothing left to do and can lose any one of them. */
export function untilCanLoseServer({ admin }) {
  let listing: unknown;
  const probe = async () => {
    listing = await admin.servers.list();
    return listing.canLoseServer && listing.activity === '' && listing;
  };
  return waitFor(() => `the verdict on ${JSON.stringify(listing)}`, probe, { intervalMs: 100, retryErrors: true });
}
