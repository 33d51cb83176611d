/**
 * What the "tables" scenario adds to a fleet run: three clients that race to increment the same counters, and that set
 * and delete other keys, while leaders move and responses get lost.
 */
import { isMessage } from '@bufbuild/protobuf';
import { type Client, codec, isDomainError, type Table } from '@fleetmq/client';
import { type AppendRequest, AppendResponseSchema } from '@fleetmq/gen/client/producer';
import type { LaneTransport } from '@fleetmq/rpc';
import { errorNumber, type Random } from '@fleetmq/shared';
import { FaultTimes } from '../../fault-times.ts';
import { SimProcess } from '../../process.ts';
import type { Phase } from '../checks/convergence.ts';
import { openObservedClient } from '../clients/open-client.ts';
import { attempt, insist, oneOf } from '../operations.ts';
import type { QueueParts } from '../queues/workload.ts';
import {
  clientAddress,
  clientListener,
  clientNumberOf,
  type FleetWorld,
  gatewayAddress,
  tableName as topic,
} from '../world.ts';
import { type Counter, CounterLedger } from './ledger.ts';
import type { TableSeed } from './seed.ts';

const counterKeys = ['a', 'b', 'c', 'd'];
const clientNumbers = (['counter 1', 'counter 2', 'counter 3'] as const).map(clientNumberOf);
/** The counters, and the keys that the last two clients set and delete. A run has fewer rounds than this. */
const onlyKeys = [
  ...counterKeys,
  ...[1, 2].flatMap((index) => Array.from({ length: 400 }, (_, round) => `${index}/${round - 2}`)),
];
const settledWithinMs = 90_000;

type Counters = Table<string, Counter>;

export class TableWorkload {
  readonly #world: FleetWorld;
  readonly #seed: TableSeed;
  readonly #parts: Omit<QueueParts, 'deletions'>;
  readonly #random: Random;
  readonly #ledger: CounterLedger;
  readonly #times: FaultTimes;
  readonly #clients: readonly Client[];
  #racing: Promise<Counters>[] = [];
  #isCalm = false;

  constructor(world: FleetWorld, seed: TableSeed, parts: Omit<QueueParts, 'deletions'>) {
    this.#world = world;
    this.#seed = seed;
    this.#parts = parts;
    this.#random = world.random('tables');
    this.#ledger = new CounterLedger(world, parts.invariants.lost);
    this.#times = new FaultTimes({ ...world, seed: { ...world.seed, faultEveryMs: 2_000 } }, this.#random);
    this.#clients = clientNumbers.map((number, index) => {
      const process = new SimProcess({ name: `client-${number}`, time: world.scheduler.time });
      const viaGateway = index === 0 || (index === 2 && seed.hasOnlyKeys === true);
      return openObservedClient(world, number, viaGateway, process, (lane) => this.#watchConflicts(lane));
    });
  }

  /** Creates the topic, with segments and a tombstone retention that are small enough to matter in a run. */
  async prepare(): Promise<void> {
    const { replicationFactor, minInsyncReplicas } = this.#world.seed;
    const config = {
      'cleanup.policy': 'compact',
      'delete.retention.ms': '2000',
      'min.insync.replicas': String(minInsyncReplicas),
      'segment.bytes': '8192',
      'max.message.bytes': '8192',
    };
    const { admin } = this.#clients[0] as Client;
    await admin.topics.create(topic, { partitions: this.#seed.partitions, replicationFactor, config });
  }

  start(): void {
    this.#racing = this.#clients.map((client, index) => this.#race(client, index));
    this.#times.start(5_000, () => this.#inject());
  }

  rest(): void {
    this.#isCalm = true;
    this.#times.end();
  }

  /** `elapsedMs` is the time since the faults ended. */
  settlePhase(elapsedMs: number): Phase {
    let wanted: string | undefined = 'not every client has completed an update';
    const settle = async (): Promise<void> => {
      const tables = await Promise.all(this.#racing);
      // By then, no request with an unknown outcome is still in flight.
      await this.#world.scheduler.time.pass(11_000);
      wanted = 'not every table has synced';
      for (const table of tables) await insist(this.#world, () => table.sync());
      const followed = tables.map((table) => new Map(table));
      const fresh = new Map(await this.#open(this.#clients[0] as Client));
      if (this.#seed.hasOnlyKeys)
        this.#ledger.judge(new Map([...fresh].filter(([key]) => onlyKeys.includes(key))), followed.splice(-1));
      this.#ledger.judge(fresh, followed);
      wanted = undefined;
    };
    return {
      name: 'tables recover within a bounded time',
      withinMs: elapsedMs + settledWithinMs,
      begin: () => void settle(),
      wants: () => (this.#parts.invariants.lost.size > 0 ? undefined : wanted),
    };
  }

  /** Resolves with the client's table after an update that succeeded once the faults had ended. */
  async #race(client: Client, index: number): Promise<Counters> {
    for (let round = 0; ;) {
      const table = await this.#open(client);
      let isStopped = false;
      table.on('error', ({ code, message }) => {
        isStopped = true;
        this.#world.counts.add('tables that stopped');
        // Faults can make three loads in a row outlast the short retention of tombstones.
        if (code !== 'OFFSET_OUT_OF_RANGE') this.#ledger.fail('a table outlasts faults', message);
      });
      for (; !isStopped; round++) {
        await this.#world.scheduler.time.pass(this.#times.exponential(this.#seed.updateEveryMs));
        const wasCalm = this.#isCalm;
        const results = await Promise.all([this.#increment(table), this.#increment(table)]);
        if (wasCalm && results.every(Boolean)) return table;
        const bounds = { timeoutMs: this.#seed.updateTimeoutMs };
        await attempt(this.#world, 'table: set', () => table.set(`${index}/${round}`, [], bounds));
        await attempt(this.#world, 'table: delete', () => table.delete(`${index}/${round - 2}`, bounds));
      }
    }
  }

  async #increment(table: Counters): Promise<boolean> {
    const [increment, key] = [this.#ledger.start(), oneOf(this.#random, counterKeys)];
    try {
      const bounds = { timeoutMs: this.#seed.updateTimeoutMs };
      const counter = await table.update(key, (earlier = []) => [...earlier, increment], bounds);
      this.#ledger.confirmed(increment, key, counter as Counter, table.get(key));
      return true;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#ledger.failed(increment, error);
      return false;
    }
  }

  #open(client: Client): Promise<Counters> {
    const { promise, resolve } = Promise.withResolvers<Counters>();
    const isPartial = this.#seed.hasOnlyKeys && client === this.#clients.at(-1);
    const options = { value: codec.json<Counter>(), ...(isPartial && { onlyKeys }) };
    void insist(this.#world, async () => resolve(await client.table(topic, options)));
    return promise;
  }

  /** A conflict that is reported too early does harm only after a rare failover, so it is checked where it arrives. */
  #watchConflicts(lane: LaneTransport): void {
    const real = lane.unary;
    lane.unary = async (method, signal, timeoutMs, header, input, values) => {
      const response = await real(method, signal, timeoutMs, header, input, values);
      const { message } = response;
      if (isMessage(message, AppendResponseSchema) && message.errorCode === errorNumber('OFFSET_CONFLICT')) {
        const { topicId, topicPartition, condition } = input as unknown as AppendRequest;
        const end = this.#parts.invariants.committedEnd(topicId, topicPartition?.partition ?? 0);
        this.#world.counts.add('updates: conflicts');
        const offset = Number(condition.case === 'unchangedKeys' ? condition.value.offset : condition.value);
        const detail = `offset ${offset} conflicts, and the committed log ends at ${end}`;
        if (end <= offset) this.#ledger.fail('a conflict is with a committed record', detail);
      }
      return response;
    };
  }

  #inject(): void {
    if (this.#random.next() < 0.6) {
      this.#parts.operator.transfer({ topic, partition: Math.floor(this.#random.next() * this.#seed.partitions) });
      return;
    }
    // The client's requests still take effect, and their responses are lost.
    const client = clientAddress + oneOf(this.#random, clientNumbers);
    const servers = [gatewayAddress, ...this.#parts.brokers.seats.map(({ id }) => clientListener + id)];
    for (const server of servers) this.#world.network.cut(server, client);
    this.#times.healLater();
  }
}
