/** A cluster of three servers with a topic, and the steps that the tests of its events share. */
import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { numbered, readAll } from '../../backup/cluster.ts';
import { Machines, untilCanLoseServer } from './machines.ts';

const partitions = 3;

export class ThreeServers implements AsyncDisposable {
  readonly machines = new Machines();
  /** It has all three addresses, and logs in as the administrator in secured mode. */
  client;
  login = {};
  readonly #flags: readonly string[];
  readonly #isSecured: boolean;
  #written = 0;

  constructor(mode: 'open' | 'secured') {
    this.#flags = [`--security.mode=${mode}`];
    this.#isSecured = mode === 'secured';
  }

  async found(flags: readonly string[] = []) {
    const ready = await this.machines.found(1, [...this.#flags, ...flags]);
    const secret = (name) => readFileSync(join(this.machines.folderOf(1), 'security', name), 'utf8');
    if (this.#isSecured)
      this.login = {
        tls: { ca: secret('ca.crt') },
        auth: { username: 'admin', password: secret('admin.password').trim() },
      };
    this.client = await this.connect();
    await this.client.admin.topics.create('orders', { partitions });
    await this.write();
    return ready;
  }

  async grow(...numbers: number[]) {
    for (const machine of numbers) await this.join(machine);
    await untilCanLoseServer(this.client);
  }

  connect(options = {}) {
    const url = [1, 2, 3].map((machine) => `${this.machines.addressOf(machine)}:7600`);
    return this.machines.connect(1, { url, discoverGateways: false, ...this.login, ...options });
  }

  async join(machine: number, flags: readonly string[] = [], env = {}) {
    return await this.machines.join(machine, await this.client.admin.servers.invite(), [...this.#flags, ...flags], env);
  }

  /** Starts a server as its supervisor would. */
  restart(machine: number, flags: readonly string[] = [], env = {}) {
    return this.machines.found(machine, [...this.#flags, ...flags], env);
  }

  /** Resolves with the log of a server that exits with code 2, during its start or afterward. */
  async refusal(machine: number, starting: Promise<unknown>): Promise<string> {
    await starting.catch(() => undefined);
    const { code, stderr } = await this.machines.ended(machine);
    assert.equal(code, 2, stderr);
    assert.doesNotMatch(stderr, /AssertionFailure/);
    return stderr;
  }

  /** Follows the advice for a directory that cannot be used any more. */
  async replace(machine: number) {
    const { servers } = this.client.admin;
    const idAt = async () =>
      (await servers.list()).servers.find(({ host }) => host === this.machines.addressOf(machine))?.id;
    await servers.remove(await idAt());
    await waitFor('the removal', async () => (await idAt()) === undefined);
    this.wipe(machine);
    await this.grow(machine);
  }

  wipe(machine: number) {
    rmSync(this.machines.folderOf(machine), { recursive: true });
  }

  /** Writes one record to each partition. */
  async write(client = this.client) {
    const value = String(this.#written);
    await client.producer().send([0, 1, 2].map((partition) => ({ topic: 'orders', partition, value })));
    this.#written++;
  }

  async assertComplete(client = this.client) {
    await this.write(client);
    const each = numbered(0, this.#written);
    const values = (await readAll(client, 'orders')).map(({ value }) => value);
    assert.deepEqual(values, [...each, ...each, ...each]);
  }

  [Symbol.asyncDispose]() {
    return this.machines[Symbol.asyncDispose]();
  }
}
