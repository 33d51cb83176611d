/**
 * What the "stubs" scenario adds to a fleet run: callers that have only generated stubs. Producers write to the input topic. Slow
 * members read it in one group, transformers copy it to the output topic in another, and a third group reads that.
 * One more caller writes transactions to a topic of its own, and never follows an epoch.
 */
import { type Client, codec } from '@fleetmq/client';
import { consume, StubError, StubProducer, type StubRecord, Stubs, Transformer } from '@fleetmq/faults/stub-caller';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import type { Random } from '@fleetmq/shared';
import type { Reference } from '../../controllers/reference.ts';
import { SimProcess } from '../../process.ts';
import type { Phase } from '../checks/convergence.ts';
import type { FleetInvariants } from '../checks/invariants.ts';
import { Lives } from '../clients/lives.ts';
import { openClient } from '../clients/open-client.ts';
import { SimGateway } from '../gateway.ts';
import { insist, oneOf } from '../operations.ts';
import { clientNumberOf, type FleetWorld, secondGatewayAddress } from '../world.ts';
import { handlingMs, inputTopic, outputTopic, StubLedger } from './ledger.ts';
import { OneEpochWriter, roundsRule, roundsTopic } from './one-epoch-writer.ts';
import type { StubSeed } from './seed.ts';
import { StubTransport, transactionSeconds } from './transport.ts';

const transformersGroup = 'transformers';
const burstMax = 8;
/** The backlog's batches are larger than the members' commits, and no multiple of them. */
const backlogBatch = 250;
const settledWithinMs = 120_000;
const processingTimeoutSeconds = 8;

/** One incarnation of a member. */
interface Incarnation {
  readonly process: SimProcess;
  readonly isLeaving: () => boolean;
}

export class StubWorkload {
  readonly #world: FleetWorld;
  readonly #seed: StubSeed;
  readonly #random: Random;
  readonly #ledger: StubLedger;
  readonly #secondGateway: SimGateway;
  readonly #client: Client;
  readonly #stubs: Stubs;
  readonly #producers: readonly StubProducer[];
  readonly #writer: OneEpochWriter | undefined;
  readonly #lives: Lives[] = [];
  #produced = 0;
  #ids = 0;
  /** What the run is waiting for before the history can be judged. */
  #wanted: string | undefined = 'a write has not succeeded';

  constructor(world: FleetWorld, seed: StubSeed, invariants: FleetInvariants, reference: Reference) {
    this.#world = world;
    this.#seed = seed;
    this.#random = world.random('stubs');
    this.#ledger = new StubLedger(world, invariants, seed.isOrderly);
    this.#secondGateway = new SimGateway(world, reference, secondGatewayAddress);
    this.#client = openClient(world, clientNumberOf('stub checker'), true);
    this.#stubs = this.#stubsOf(new SimProcess({ name: 'stub producers', time: world.scheduler.time }));
    this.#producers = (['key', 'sequence'] as const).flatMap((identity) =>
      [false, true].map((isStreamed) => new StubProducer(this.#stubs, { identity, isStreamed })),
    );
    this.#writer = seed.hasOneEpochWriter ? this.#newWriter() : undefined;
  }

  async prepare(): Promise<void> {
    const { replicationFactor, minInsyncReplicas } = this.#world.seed;
    const { partitions, backlog } = this.#seed;
    const config = { 'min.insync.replicas': String(minInsyncReplicas), 'retention.ms': '-1' };
    this.#secondGateway.start();
    const topics = [inputTopic, outputTopic];
    if (this.#writer !== undefined) topics.push(roundsTopic);
    for (const topic of topics)
      await this.#client.admin.topics.create(topic, { partitions, replicationFactor, config });
    while (this.#produced < backlog) await this.#produce(() => backlogBatch);
  }

  start(): void {
    void this.#feed();
    for (const number of [1, 2]) {
      this.#keepAlive('readers', (incarnation) => this.#read(inputTopic, incarnation));
      this.#keepAlive('transformers', (incarnation) => this.#transform(`transformer ${number}`, incarnation));
    }
    this.#keepAlive('auditors', (incarnation) => this.#read(outputTopic, incarnation));
  }

  rest(): void {
    for (const lives of this.#lives) lives.rest();
  }

  /** `elapsedMs` is the time since the faults ended. */
  settlePhase(elapsedMs: number): Phase {
    const wants = (): string | undefined => {
      const unhandled = 2 * this.#produced - this.#ledger.handledCount;
      if (this.#ledger.isExcused) return undefined;
      return this.#wanted ?? (unhandled === 0 ? undefined : `${unhandled} records are not handled`);
    };
    return {
      name: 'stub callers transform and handle every record',
      withinMs: elapsedMs + settledWithinMs,
      begin: () => undefined,
      wants,
    };
  }

  #newWriter(): OneEpochWriter {
    const { partitions, isOrderly } = this.#seed;
    const stubs = this.#stubsOf(new SimProcess({ name: 'one-epoch writer', time: this.#world.scheduler.time }));
    return new OneEpochWriter(this.#world, { stubs, random: this.#world.random('rounds'), partitions, isOrderly });
  }

  async #feed(): Promise<void> {
    const writing = this.#writer?.run();
    while (!this.#world.isHealed) {
      await this.#produce(() => 1 + Math.floor(this.#random.next() * burstMax));
      await this.#world.scheduler.time.pass(this.#random.next() * 1_500);
    }
    this.#wanted = 'the transformers have not committed every input';
    while ((await this.#transformedCount()) < this.#produced) await this.#world.scheduler.time.pass(500);
    this.#wanted = 'the caller that keeps its epoch has not ended its round';
    await writing;
    this.#wanted = 'the topics cannot be read';
    await insist(this.#world, async () => {
      this.#ledger.judge(await this.#readAll(inputTopic), await this.#readAll(outputTopic));
      await this.#judgeRounds();
    });
    this.#wanted = undefined;
  }

  async #judgeRounds(): Promise<void> {
    if (this.#writer === undefined) return;
    const stored = await this.#readAll(roundsTopic);
    const wrong = this.#writer.findWrong(stored.map(({ value }) => value));
    if (wrong !== undefined) this.#ledger.fail(roundsRule, wrong);
  }

  /** Sends one write to each partition. */
  async #produce(count: () => number): Promise<void> {
    const writes = Array.from({ length: this.#seed.partitions }, (_, partition) => ({
      topic: inputTopic,
      partition,
      values: Array.from({ length: count() }, () => String(this.#produced++)),
    }));
    const sending = oneOf(this.#random, this.#producers).send(writes);
    await sending.catch((error: unknown) => this.#rethrow(error));
  }

  /** The input has no gaps, so its committed offsets count its records. */
  async #transformedCount(): Promise<number> {
    const request = { groupId: transformersGroup };
    const { offsets } = await this.#stubs.call((options) => this.#stubs.consumer.fetchOffsets(request, options));
    return offsets.reduce((sum, { offset = 0n }) => sum + Number(offset), 0);
  }

  /** This uses our own client, so that the verdict does not depend on a group's Subscribe. */
  async #readAll(topic: string): Promise<StubRecord[]> {
    const options = { topic, from: 'earliest', until: 'end', isolation: 'committed', value: codec.string } as const;
    const records: StubRecord[] = [];
    for await (const { partition, offset, value } of this.#client.consumer(options))
      records.push({ topic, partition, offset, value: value as string });
    return records;
  }

  #read(topic: string, { process, isLeaving }: Incarnation): Promise<void> {
    const { commitEvery, maxAgeSeconds } = this.#seed;
    const isSlow = topic === inputTopic;
    const options = { groupId: `readers of ${topic}`, topic, commitEvery, maxAgeSeconds, isLeaving };
    return consume(this.#stubsOf(process, isSlow), options, async (records) => {
      if (isSlow) await new Promise<void>((resolve) => process.after(records.length * handlingMs, resolve));
      for (const record of records) this.#ledger.handled(record);
    });
  }

  async #transform(transactionalId: string, { process, isLeaving }: Incarnation): Promise<void> {
    const { maxAgeSeconds, writesMax, styles, isOrderly } = this.#seed;
    const transformer = new Transformer(this.#stubsOf(process), {
      groupId: transformersGroup,
      topic: inputTopic,
      output: outputTopic,
      transactionalId,
      newId: () => `id ${this.#ids++}`,
      timeoutSeconds: isOrderly ? undefined : transactionSeconds,
      nextStyle: () => oneOf(this.#random, styles),
      writesMax,
      maxAgeSeconds,
      isLeaving,
    });
    try {
      await transformer.run();
    } catch (error) {
      if (!(error instanceof StubError) || error.code !== ErrorCode.PRODUCER_FENCED) throw error;
      this.#ledger.fenced(transactionalId, process, error.message);
    }
  }

  #keepAlive(kind: string, run: (incarnation: Incarnation) => Promise<void>): void {
    const start = (): void => {
      const process = lives.newProcess(`${kind} ${this.#ids++}`);
      let isLeaving = false;
      const leave = (): void => {
        isLeaving = true;
      };
      lives.befall({ process, leave, end: () => undefined });
      void run({ process, isLeaving: () => isLeaving }).then(
        () => lives.ended(process),
        (error: unknown) => this.#rethrow(error),
      );
    };
    const lives: Lives = new Lives(this.#world, {
      random: this.#random,
      kind: `stubs: ${kind}`,
      awayMaxMs: 4_000,
      start,
      hasDoubles: true,
      onlyLeaves: !this.#seed.hasCrashes,
    });
    this.#lives.push(lives);
    lives.later();
  }

  /** A caller ends on an error for which the protocol gives no remedy. That fails the run, unless records were destroyed. */
  #rethrow(error: unknown): void {
    if (!this.#ledger.isExcused) throw error;
  }

  #stubsOf(process: SimProcess, isSlow = false): Stubs {
    const ledger = this.#ledger;
    const options = { process, ledger, isSlow, random: this.#random, faults: this.#seed.callFaults };
    const transport = new StubTransport(this.#world, options);
    const abandoning = { isDue: () => this.#abandonsStream(), processingTimeoutSeconds };
    const habits = { ...this.#seed.habits, abandonsStreams: this.#seed.abandonRate > 0 ? abandoning : undefined };
    return new Stubs({ transport, timers: process.timers, history: ledger.history, timeoutMs: 5_000, habits });
  }

  #abandonsStream(): boolean {
    if (this.#world.isHealed || this.#random.next() >= this.#seed.abandonRate) return false;
    this.#world.counts.add("fault: stub caller's abandoned stream");
    return true;
  }
}
