/**
 * One subject's conversation with one server. A subject runs once against each server with the same random numbers, so
 * its choices may depend on a response only where the two responses are compared.
 */
import { crc32 } from 'node:zlib';
import { seededRandom } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { connectWire } from '../../kafka/testing/wire-client.ts';
import type { Step, Transcript } from './compare.ts';
import { errorsIn } from './normalize.ts';

export interface Server {
  readonly address: string;
  readonly nodeId: number;
}

const timeoutMs = 60_000;

/**
 * Every client retries these errors, which depend on timing: FleetMQ's leader was slow to read, or Kafka is still writing
 * the markers of the previous transaction. One that persists fails the case.
 */
const transientErrorOf = ({ name }) => (name === 'Fetch' ? 'NOT_LEADER_OR_FOLLOWER' : 'CONCURRENT_TRANSACTIONS');

export const range = (length: number) => Array.from({ length }, (_, index) => index);

export class Session {
  readonly transcript: Transcript = { cases: new Map(), aliases: new Map() };
  readonly server: Server;
  /** Every name that the session creates starts with this. */
  readonly prefix: string;
  /** The same for both servers. Record timestamps are relative to it. */
  readonly nowMs: number;
  readonly #sockets = new DisposableStack();
  readonly #idle = [];
  #case: { name: string; hash: number; steps: Step[]; random: ReturnType<typeof seededRandom>; names: number };

  constructor(server: Server, prefix: string, nowMs: number) {
    this.server = server;
    this.prefix = prefix;
    this.nowMs = nowMs;
  }

  /** Cases have their own random numbers and names, so a difference in one does not spread to the next. */
  async case(name: string, body: () => Promise<unknown>) {
    const outer = this.#case;
    const path = outer ? `${outer.name}/${name}` : name;
    const hash = crc32(this.prefix + path);
    this.#case = { name: path, hash, steps: [], random: seededRandom(hash), names: 0 };
    this.transcript.cases.set(path, this.#case.steps);
    await body().catch((error) => this.#case.steps.push({ api: 'failure', response: error.stack }));
    this.#case = outer;
  }

  /** Runs one case for each entry of `variants`. */
  async each(variants: object, body: (variant, index: number) => Promise<unknown>) {
    for (const [index, [name, variant]] of Object.entries(variants).entries()) {
      await this.case(name, () => body(variant, index));
    }
  }

  int = (min: number, max: number) => min + Math.floor(this.#case.random.next() * (max - min + 1));
  pick = (...choices) => choices[this.int(0, choices.length - 1)];
  bytes = (length: number) => Buffer.from(this.#case.random.bytes(length));
  name = () => `${this.prefix}${this.#case.hash.toString(36)}-${this.#case.names++}`;
  /** Favors the oldest and the newest version. */
  version = (api, min = api.minVersion, max = api.maxVersion) => this.pick(min, max, this.int(min, max));

  /** Gives an ID that the server chose the name under which it is compared. */
  alias(id: string | bigint, name: string) {
    if (id !== '' && id !== -1n) this.transcript.aliases.set(id, name);
  }

  /** Sends a request whose response is compared. `select` reduces the response to the part that must agree. */
  call(api, request, version = this.version(api), select = undefined) {
    return this.record(api, request, version, () => this.send(api, request, version), select);
  }

  /** Compares the result of `exchange`. Steps are in the order of their requests, whichever response arrives first. */
  async record(api, request, version: number, exchange: () => Promise<object>, select = (response) => response) {
    const step: Step = { api: api.name, version, request, response: { error: 'NO_RESPONSE' } };
    this.#case.steps.push(step);
    const response = await exchange();
    step.response = response.error ? response : select(response);
    return response;
  }

  /** Adds a value to the comparison. */
  observe(name: string, response: unknown, request?: unknown) {
    this.#case.steps.push({ api: name, request, response });
  }

  /** Sends a request whose response is not compared. Concurrent requests use separate connections. */
  send(api, request, version = api.maxVersion) {
    return this.until(`a final response to ${api.name}`, async () => {
      const wire = this.#idle.pop() ?? (await this.connect());
      const timer = setTimeout(() => wire.socket.destroy(new Error(`${api.name} got no response`)), timeoutMs);
      try {
        const response = await wire.call(api, request, version);
        // A server may close the connection after a failed login.
        if (!api.name.startsWith('Sasl')) this.#idle.push(wire);
        return !errorsIn(response).includes(transientErrorOf(api)) && response;
      } catch (error) {
        if (!wire.socket.closed) throw error;
        if (wire.socket.errored && !wire.socket.errored.code) throw wire.socket.errored;
        return { error: 'CONNECTION_CLOSED' };
      } finally {
        clearTimeout(timer);
      }
    });
  }

  async connect() {
    return this.#sockets.use(await connectWire(`kafka://${this.server.address}`));
  }

  /** `condition` must not draw random numbers, because it runs a different number of times for each server. */
  until(what: string, condition: () => unknown, intervalMs = 10) {
    return waitFor(what, condition, { timeoutMs, intervalMs });
  }

  [Symbol.dispose]() {
    this.#sockets.dispose();
  }
}
