/**
 * Plays the seed's repair trial, in which an operator follows the runbook for corrupt batches. It has its own cluster,
 * because giving up records breaks the main run's invariants by design.
 */
import { codec, isDomainError, type PartitionRepair, type RepairedRange, type RepairOptions } from '@fleetmq/client';
import type { PartitionImage } from '@fleetmq/metadata';
import type { Random } from '@fleetmq/shared';
import { Site } from '../backup/site.ts';
import { playTrial } from '../backup/trial.ts';
import type { BrokerSeat } from '../broker-seat.ts';
import { attempt, insist, oneOf } from '../operations.ts';
import { backup as backupScenario } from '../seed.ts';
import { type FleetWorld, topicName } from '../world.ts';
import { corrupt, describeOffsets } from './disks.ts';
import type { RepairSeed } from './seed.ts';

export const repairRules = {
  reports: 'a repair reports exactly the lost offsets',
  asks: 'records are given up only on request',
  waits: 'nothing is given up while a source is down',
  keepsBytes: 'a repair keeps the corrupt bytes',
  keepsRecords: 'a repair keeps every intact record at its offset',
  agrees: 'replicas agree after a repair',
} as const;

const target = { topic: topicName, partition: 0 };
/** An interruption comes up to this many events after a replica has begun to replace a range. */
const interruptionEventsMax = 40;

export async function playRepairTrial(
  first: FleetWorld,
  seed: RepairSeed | undefined,
  print: ((line: string) => void) | undefined,
): Promise<void> {
  if (seed === undefined) return;
  const backup = { ...backupScenario(first.seed.seed).backup, retentionMs: 86_400_000, latencyMs: 30 };
  const fixed = { brokers: seed.replicas, ...(seed.backup !== 'none' && { backup }) };
  const trial = { kind: 'repair trial', name: seed.interruption, fixed, print } as const;
  await playTrial(
    first,
    trial,
    (world, sites) => new Play(world, sites.use(new Site(world, 'rotten', new Map())), seed),
  );
}

class Play {
  step = 'the cluster starts';
  readonly #world: FleetWorld;
  readonly #site: Site;
  readonly #seed: RepairSeed;
  readonly #random: Random;
  /** The acknowledged values by offset. */
  readonly #written = new Map<number, string>();
  /** The offsets of which no source has an intact copy, in order. */
  #lost: readonly number[] = [];
  /** The ranges in all responses. */
  readonly #reported: RepairedRange[] = [];
  /** A broker remembers only in memory what it has given up, so a crash or a failed call may lose that report. */
  #mayHaveLostReport = false;

  constructor(world: FleetWorld, site: Site, seed: RepairSeed) {
    this.#world = world;
    this.#site = site;
    this.#seed = seed;
    this.#random = world.random('repair trial');
  }

  async run(): Promise<void> {
    const { backup, hasOutage } = this.#seed;
    await this.#fill();
    await this.#corrupt();
    this.#expectLost('the dry run', await this.#repairAll({ dryRun: true }), 'no-copy');
    if (hasOutage) await this.#repairDuringOutage();

    this.#site.store.isCutOff = backup === 'gone';
    const interruptsCopying = this.#lost.length === 0 || this.#random.next() < 0.5;
    if (interruptsCopying) void this.#interrupt();
    await Promise.all([this.#write(10), this.#repairAll({})]);
    this.#expectNothingGivenUp(repairRules.asks);
    this.#expectLost('the second dry run', await this.#repairAll({ dryRun: true }), 'no-copy');
    if (!interruptsCopying) void this.#interrupt();
    await Promise.all([this.#write(10), this.#repairAll({ unsafeLoseRecords: true })]);
    this.#expectGivenUp();
    await this.#expectRepaired();
  }

  /** Writes several segments in two leader epochs. */
  async #fill(): Promise<void> {
    const { admin } = await this.#site.start();
    const config = { 'min.insync.replicas': '1', 'segment.bytes': '4096', 'max.message.bytes': '4096' };
    const options = { partitions: 1, replicationFactor: this.#seed.replicas, config, ifNotExists: true };
    await insist(this.#world, () => admin.topics.create(topicName, options));
    await this.#write(15);
    await this.#transferLeadership();
    await this.#untilInSync();
    const laggard = this.#seed.hasLaggard ? this.#follower : undefined;
    if (laggard !== undefined) await this.#site.brokers.stop(laggard);
    await this.#write(15);
    if (laggard === undefined) await this.#untilInSync();
    if (this.#seed.backup !== 'none') await this.#site.sync();
  }

  /** The brokers are down meanwhile, because a copy in their memory would make the outcome uncertain. */
  async #corrupt(): Promise<void> {
    const { brokers } = this.#site;
    this.step = 'the brokers restart with corrupt disks';
    await Promise.all(brokers.seats.map((seat) => brokers.stop(seat)));
    const disks = brokers.seats.map(({ memory }) => memory);
    const corruptEverywhere = corrupt(disks, this.#partition, this.#random);
    this.#lost = this.#seed.backup === 'complete' ? [] : corruptEverywhere;
    await this.#site.start();
    this.#site.store.isCutOff = this.#seed.backup === 'gone';
  }

  async #repairDuringOutage(): Promise<void> {
    const { brokers, store } = this.#site;
    const { backup } = this.#seed;
    const follower = this.#follower;
    if (backup === 'none' && follower === undefined) return;
    this.step = 'a repair runs while a source is down';
    if (backup === 'none') brokers.crash(follower as BrokerSeat, 'kill');
    else store.isCutOff = true;
    await this.#repair({ unsafeLoseRecords: true });
    this.#expectNothingGivenUp(repairRules.waits);
    await this.#site.start();
  }

  /** Repeats the command until it has checked every replica and read every source. Returns the ranges of that run. */
  async #repairAll(options: RepairOptions): Promise<readonly RepairedRange[]> {
    const goneSources = this.#seed.backup === 'gone' ? ['backup'] : [];
    for (;;) {
      const { ranges, warnings } = await this.#repair({ ...options, goneSources });
      const open = warnings.filter((warning) => !goneSources.some((source) => warning.startsWith(source)));
      if (open.length === 0) return ranges;
      this.step = `a repair with ${JSON.stringify(options)} ends without warnings: ${open.join('; ')}`;
      await this.#world.scheduler.time.pass(1_000);
    }
  }

  async #repair(options: RepairOptions): Promise<PartitionRepair> {
    for (;;) {
      try {
        const report = await this.#site.admin.repairPartition(target, options);
        this.#reported.push(...report.ranges);
        for (const range of report.ranges) this.#expectKept(range);
        return report;
      } catch (error) {
        if (!isDomainError(error)) throw error;
        this.step = `a repair with ${JSON.stringify(options)} succeeds: ${error.message}`;
      }
      await this.#world.scheduler.time.pass(1_000);
    }
  }

  async #interrupt(): Promise<void> {
    const { scheduler } = this.#world;
    const { brokers } = this.#site;
    const { interruption } = this.#seed;
    if (interruption === 'none') return;
    const countKept = ({ memory }: BrokerSeat) =>
      memory.paths().filter((path) => /\.(corrupt|repaired)$/.test(path)).length;
    const before = brokers.seats.map(countKept);
    const findRepairing = () => brokers.seats.find((seat, index) => countKept(seat) !== before[index]);
    await scheduler.when(() => findRepairing() !== undefined);
    const victim = oneOf(this.#random, [findRepairing() as BrokerSeat, oneOf(this.#random, brokers.seats)]);
    let events = this.#random.next() * interruptionEventsMax;
    await scheduler.when(() => --events <= 0);
    if (interruption === 'transfer') return await this.#transferLeadership();
    this.#mayHaveLostReport = true;
    brokers.crash(victim, interruption);
    await scheduler.time.pass(this.#random.next() * 5_000);
    brokers.start(victim);
  }

  async #transferLeadership(): Promise<void> {
    const leaderId = this.#follower?.id;
    if (leaderId === undefined) return;
    await attempt(this.#world, 'transfers', () => this.#site.admin.leaders.elect([{ ...target, leaderId }]));
  }

  async #write(batches: number): Promise<void> {
    this.step = 'records are written';
    const producer = this.#site.client.producer({ compression: 'none' });
    const send = async (index: number): Promise<void> => {
      const value = `v${this.#written.size + index}`;
      const { offset } = await producer.send(topicName, value.padEnd(this.#random.next() * 400));
      this.#written.set(offset, value);
    };
    for (let batch = 0; batch < batches; batch++) {
      const length = oneOf(this.#random, [1, 2, 5]);
      await Promise.all(Array.from({ length }, (_, index) => send(index)));
    }
  }

  #expectLost(what: string, ranges: readonly RepairedRange[], outcome: RepairedRange['outcome']): void {
    const offsets = offsetsOf(ranges, outcome);
    if (offsets.join() !== this.#lost.join())
      this.#fail(repairRules.reports, `${what} has ${outcome} for [${offsets}], but [${this.#lost}] are lost`);
  }

  #expectGivenUp(): void {
    const isSubset = offsetsOf(this.#reported, 'given-up').every((offset) => this.#lost.includes(offset));
    if (!isSubset || !this.#mayHaveLostReport) this.#expectLost('the repair', this.#reported, 'given-up');
  }

  #expectNothingGivenUp(rule: string): void {
    const offsets = offsetsOf(this.#reported, 'given-up');
    if (offsets.length > 0) this.#fail(rule, `offsets [${offsets}] were given up`);
  }

  /** A missing file leaves no bytes to keep. */
  #expectKept({ brokerId, keptPath }: RepairedRange): void {
    if (keptPath !== '' && this.#site.brokers.seat(brokerId).memory.peekDurable(keptPath) === undefined)
      this.#fail(repairRules.keepsBytes, `broker ${brokerId} has no ${keptPath}`);
  }

  /** The repair must survive a power loss, and the partition must accept writes on all replicas again. */
  async #expectRepaired(): Promise<void> {
    const { brokers } = this.#site;
    this.step = 'the brokers restart after the repair';
    for (const seat of brokers.seats) brokers.crash(seat, 'power-loss');
    await this.#site.start();
    await this.#write(1);
    await this.#untilInSync();
    const remaining = await this.#repairAll({ dryRun: true });
    if (remaining.length > 0) this.#fail(repairRules.reports, `corruption remains: ${JSON.stringify(remaining)}`);
    this.#expectAgreement();
    await this.#expectRecords();
  }

  #expectAgreement(): void {
    const [first = [], ...others] = this.#site.brokers.seats.map(({ memory }) =>
      describeOffsets(memory, this.#partition),
    );
    for (const [index, other] of others.entries()) {
      const at = [...first, undefined].findIndex((text, position) => text !== other[position]);
      if (at >= 0) this.#fail(repairRules.agrees, `on broker 1, ${first[at]}; on broker ${index + 2}, ${other[at]}`);
    }
  }

  async #expectRecords(): Promise<void> {
    this.step = 'the topic is read';
    const read: string[] = [];
    const consumer = this.#site.client.consumer({
      topic: topicName,
      from: 'earliest',
      until: 'end',
      value: codec.string,
    });
    for await (const { offset, value } of consumer) read.push(`${offset}:${value?.trimEnd()}`);
    const kept = [...this.#written].filter(([offset]) => !this.#lost.includes(offset));
    const expected = kept.sort(([left], [right]) => left - right).map(([offset, value]) => `${offset}:${value}`);
    if (read.join() !== expected.join()) this.#fail(repairRules.keepsRecords, `read ${read}, not ${expected}`);
  }

  async #untilInSync(): Promise<void> {
    const { seats } = this.#site.brokers;
    const endOffset = Math.max(...this.#written.keys()) + 1;
    const hasAll = ({ life }: BrokerSeat): boolean =>
      life?.node?.partitions.byName(topicName, 0)?.state.highWatermark === endOffset;
    this.step = 'all replicas are in sync';
    while (!seats.every(hasAll) || this.#partition.inSyncReplicas.length < seats.length)
      await this.#world.scheduler.time.pass(100);
  }

  #fail(rule: string, text: string): void {
    this.#world.fail('safety', rule, text);
  }

  get #partition(): PartitionImage {
    return this.#site.partition as PartitionImage;
  }

  get #follower(): BrokerSeat | undefined {
    return this.#site.brokers.seats.find(({ id }) => id !== this.#partition.leaderId);
  }
}

/** Returns the offsets for which any replica has this outcome, in order. */
function offsetsOf(ranges: readonly RepairedRange[], outcome: RepairedRange['outcome']): number[] {
  const offsets = new Set<number>();
  for (const { startOffset, endOffset } of ranges.filter((range) => range.outcome === outcome)) {
    for (let offset = startOffset; offset < endOffset; offset++) offsets.add(offset);
  }
  return [...offsets].sort((left, right) => left - right);
}
