/**
 * Plays the seed's history trial, in which small clusters are copied, rolled back or forked while they share a store.
 * A backup is judged by what the production planner and reader restore from it.
 */

import { isDomainError, type Random } from '@fleetmq/shared';
import { insist, oneOf } from '../operations.ts';
import type { BackupSeed, HistoryTrial } from '../seed.ts';
import { type FleetWorld, topicName } from '../world.ts';
import { CloneTrial, cloneRetentionMs } from './clone-trial.ts';
import { rehearseNewest } from './disasters.ts';
import { ErasureTrial } from './erasure-trial.ts';
import { QueueTrial } from './queue-trial.ts';
import { RemovalTrial, removalRetentionMs } from './removal-trial.ts';
import { Site, type SiteChange, type Snapshot, siteChanges } from './site.ts';
import { TakeoverTrial } from './takeover-trial.ts';
import { playTrial } from './trial.ts';

const intervalMs = 500;
const idleIntervals = 60;
const brokerCounts: Partial<Record<HistoryTrial, number>> = { takeover: 1, relay: 3, removal: 3, erasure: 3 };

export async function playHistoryTrial(first: FleetWorld, print: ((line: string) => void) | undefined): Promise<void> {
  const backup = first.seed.backup as BackupSeed;
  const { trial } = backup;
  if (trial === undefined) return;
  const brokers = brokerCounts[trial] ?? oneOf(first.random('history trial'), [1, 3]);
  const expiring = {
    retentionMs: cloneRetentionMs,
    chunkMs: 1_000,
    latencyMs: 30,
    restoresOnStart: trial === 'takeover',
  };
  const lasting = { retentionMs: 86_400_000, ...(trial === 'queue' && { chunkBytes: 4_096, chunkMs: 1_000 }) };
  const own = trial === 'clone' || trial === 'takeover' ? expiring : lasting;
  // A duplicated poll leases jobs that no worker receives, and the trial does not expect them to die.
  const network = { ...first.seed.network, lossRate: 0, straggleRate: 0, duplicateRate: 0 };
  const removing = { ...backup, intervalMs, ...expiring, retentionMs: removalRetentionMs };
  const fixed = {
    brokers,
    backup: { ...backup, intervalMs, ...own },
    ...(trial === 'queue' && { network, doubledRate: 0 }),
    ...((trial === 'removal' || trial === 'erasure') && { network, doubledRate: 0, clockDrift: 0, backup: removing }),
  };
  // The erasure trial follows two rounds of removals to their dates.
  const limit = trial === 'erasure' && { withinMs: 240_000 };
  await playTrial(first, { kind: 'history trial', name: trial, fixed, print, ...limit }, (world, sites) => {
    if (trial === 'clone') return new CloneTrial(world, sites);
    if (trial === 'queue') return new QueueTrial(world, sites);
    if (trial === 'removal') return new RemovalTrial(world, sites);
    if (trial === 'erasure') return new ErasureTrial(world, sites);
    return trial === 'takeover' ? new TakeoverTrial(world, sites) : new Play(world, sites);
  });
}

class Play {
  step = '';
  readonly #world: FleetWorld;
  readonly #sites: DisposableStack;
  readonly #random: Random;
  readonly #objects = new Map<string, Uint8Array>();

  constructor(world: FleetWorld, sites: DisposableStack) {
    this.#world = world;
    this.#sites = sites;
    this.#random = world.random('history');
  }

  async run(trial: HistoryTrial): Promise<void> {
    const original = await this.#open('original');
    await original.change('topic', topicName);
    await this.#backUp(original, 'record');
    await this.#trials[trial]?.(original);
  }

  readonly #trials: Partial<Record<HistoryTrial, (original: Site) => Promise<void>>> = {
    'older-records': (original) => this.#rollBack(original, 'record'),
    'older-metadata': (original) => this.#rollBack(original, oneOf(this.#random, ['topic', 'quota'])),
    'lost-store': (original) => this.#loseStore(original),
    twins: (original) => this.#runTwins(original),
    fork: (original) => this.#fork(original),
    idle: (original) => this.#idle(original),
    relay: (original) => this.#relay(original),
  };

  async #rollBack(original: Site, lost: SiteChange): Promise<void> {
    const snapshot = original.snapshot();
    if (this.#random.next() < 0.5) await original.restartCoordinator();
    await this.#backUp(original, lost);
    const { metadataVersion } = original;
    original.kill();
    const older = await this.#open('older', snapshot);
    while (older.metadataVersion < metadataVersion) await older.restartCoordinator();
    const rule = 'older disks never supersede a newer backup';
    await this.#expectHeld(older, 0, rule);
    if (lost === 'record' && this.#random.next() < 0.5) {
      await older.recreateTopic();
      await older.restartCoordinator();
      await this.#expectHeld(older, 0, rule);
    }
    await this.#expectBackup(older.clusterId, original);
    await this.#resume(older);
  }

  async #loseStore(site: Site): Promise<void> {
    // A round that has already checked the store would still write its point.
    await this.#pass(4);
    this.#objects.clear();
    await this.#expectHeld(site, site.points, 'a lost backup is not silently started again');
    await this.#resume(site);
  }

  async #runTwins(original: Site): Promise<void> {
    const copy = await this.#open('copy', original.snapshot());
    // Without conditional writes, neither of two overlapping rounds is the first.
    await this.#pass(20);
    const [first, second] = this.#random.next() < 0.5 ? [original, copy] : [copy, original];
    await this.#backUp(first, oneOf(this.#random, siteChanges));
    await this.#expectHeld(second, second.points, 'of two copies, only the first to back up a change continues');
    await this.#backUp(first, 'record');
  }

  async #fork(original: Site): Promise<void> {
    const [fork, third] = await Promise.all([this.#open('fork'), this.#open('third')]);
    await fork.admin.backup.restore((await fork.admin.backup.plan()).restoreId);
    fork.content.push(...original.content);
    const writers = oneOf(this.#random, [[fork], [original, fork], [fork, original]]);
    for (const site of writers) await this.#backUp(site, 'record');
    await this.#expectPlans(third, undefined);
    await this.#expectPlans(original, original.clusterId);
    await original.admin.topics.delete(topicName);
    if (this.#random.next() < 0.5) await original.sync();
    await this.#expectPlans(original, original.clusterId);
  }

  /** One broker writes a point while it is alone, and dies. The others then find changed metadata. */
  async #relay(site: Site): Promise<void> {
    const { brokers } = site;
    const alone = oneOf(this.#random, brokers.seats);
    const others = brokers.seats.filter((seat) => seat !== alone);
    for (const seat of others) await brokers.stop(seat);
    this.step = 'the only broker writes a point';
    for (const { points } = site; site.points < points + 2; await this.#pass(4)) await site.change('quota');
    brokers.crash(alone, 'kill');
    await insist(this.#world, () => site.admin.topics.configure(topicName, { config: { 'retention.ms': '-1' } }));
    for (const seat of others) brokers.start(seat);
    this.step = 'the other brokers continue the backup';
    for (const { points } = site; site.points === points; await this.#pass(1)) {
      const hold = others.map(({ life }) => life?.node?.backup.coordinator.hold).find(Boolean);
      if (hold !== undefined) return this.#world.fail('safety', 'ordinary faults never hold the backup', hold.message);
    }
    await site.start();
    await this.#backUp(site, 'record');
  }

  async #idle(site: Site): Promise<void> {
    const { fail } = this.#world;
    const timeMs = async (): Promise<number> => (await site.admin.backup.status())?.backupTimeMs ?? 0;
    // The last records move from their tail to a chunk, which takes a point.
    await this.#pass(16);
    const [points, sinceMs] = [site.points, await timeMs()];
    await this.#pass(10);
    if ((await timeMs()) <= sinceMs) fail('safety', 'idle rounds advance the backup time', `it is still ${sinceMs}`);
    await this.#pass(idleIntervals - 10);
    const written = site.points - points;
    if (written !== 1) fail('safety', 'an idle cluster writes one point in 60 intervals', `it wrote ${written}`);
    await site.change(oneOf(this.#random, siteChanges));
    await this.#pass(10);
    await this.#expectBackup(site.clusterId, site);
  }

  /** Neither restarts, a failing store nor changes that catch up with the backup may let a further point through. */
  async #expectHeld(site: Site, points: number, rule: string): Promise<void> {
    this.step = `${site.name} should be held`;
    site.store.start();
    for (let left = 3; left > 0; left--) {
      await site.change(oneOf(this.#random, siteChanges));
      if (this.#random.next() < 0.3) await site.restartCoordinator();
      await this.#pass(2 * this.#random.next());
    }
    site.store.rest();
    while (site.points === points && !(await site.admin.backup.status())?.isHeld) await this.#pass(1);
    if (site.points > points) this.#world.fail('safety', rule, `${site.name} has written a restore point`);
  }

  async #resume(site: Site): Promise<void> {
    this.step = `${site.name} resumes its backup`;
    await site.admin.backup.resume();
    await this.#expectBackup(site.clusterId, site);
    await site.restartCoordinator();
    await this.#backUp(site, 'record');
  }

  /** A plan without a cluster ID must fail, or be of the `allowed` cluster. */
  async #expectPlans({ name, admin }: Site, allowed: string | undefined): Promise<void> {
    for (const options of [{}, { topic: topicName, as: 'restored' }]) {
      try {
        const { clusterId } = await admin.backup.plan(options);
        const text = `${name} was given ${clusterId} for ${JSON.stringify(options)}`;
        if (clusterId !== allowed) this.#world.fail('safety', 'a plan never guesses between two histories', text);
      } catch (error) {
        if (!isDomainError(error) || !['INVALID_REQUEST', 'TOPIC_ALREADY_EXISTS'].includes(error.code)) throw error;
      }
    }
  }

  async #backUp(site: Site, change: SiteChange): Promise<void> {
    this.step = `${site.name} backs up a ${change}`;
    await site.change(change);
    await site.sync();
    await this.#expectBackup(site.clusterId, site);
  }

  async #expectBackup(clusterId: string, { name, content }: Site): Promise<void> {
    const [found, expected] = [await this.#restore(clusterId), content].map((each) => each.toSorted().join());
    if (found === expected) return;
    this.#world.fail('safety', "a backup has exactly its cluster's data", `${name} has ${expected}, not ${found}`);
  }

  /** Returns the backup's newest state, in the form of `Site.content`. */
  async #restore(clusterId: string): Promise<string[]> {
    const restored = await rehearseNewest(this.#objects, clusterId, this.#random);
    if (restored === undefined) return [];
    const { plan, logs } = restored;
    const records = [...logs.values()].flatMap(({ frames }) => frames).flatMap((frame) => frame.records);
    return [
      ...records.map(({ value }) => new TextDecoder().decode(value)),
      ...plan.topics.map(({ topic }) => topic?.state?.name ?? ''),
      ...plan.security.flatMap(({ entry }) => (entry.case === 'quota' ? (entry.value.clientId ?? '') : [])),
    ];
  }

  #open(name: string, snapshot?: Snapshot): Promise<Site> {
    this.step = `${name} starts`;
    return this.#sites.use(new Site(this.#world, name, this.#objects, snapshot)).start();
  }

  #pass(intervals: number): Promise<void> {
    return this.#world.scheduler.time.pass(intervals * intervalMs);
  }
}
