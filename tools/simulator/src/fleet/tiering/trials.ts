/**
 * Plays the seed's tiering trial: an unclean election or a repair of the backup, which break the main run's invariants
 * by design. The topic is judged by what a READ_COMMITTED consumer reads from it and from a restored copy.
 */
import { codec, type Transaction } from '@fleetmq/client';
import type { PartitionImage } from '@fleetmq/metadata';
import type { Random } from '@fleetmq/shared';
import { Site } from '../backup/site.ts';
import { playTrial } from '../backup/trial.ts';
import type { BrokerSeat } from '../broker-seat.ts';
import { insist } from '../operations.ts';
import type { BackupSeed } from '../seed.ts';
import { type FleetWorld, topicName } from '../world.ts';
import { doneMeansCopied } from './borrowing.ts';
import { writePoints } from './points.ts';
import { type TieringTrial, tieredConfig } from './seed.ts';

const retentionMs = 4_000;
const valueBytes = 900;
const abandoned = new Error('the transaction is aborted on purpose');

export async function playTieringTrial(
  first: FleetWorld,
  name: TieringTrial | undefined,
  print: ((line: string) => void) | undefined,
): Promise<void> {
  if (name === undefined) return;
  const backup = {
    ...(first.seed.backup as BackupSeed),
    intervalMs: 1_000,
    chunkMs: 1_000,
    latencyMs: 30,
    retentionMs,
  };
  const trial = { kind: 'tiering trial', name, fixed: { brokers: 3, backup }, print } as const;
  await playTrial(first, trial, (world, sites) => new Play(world, sites.use(new Site(world, 'tiered', new Map()))));
}

interface Written {
  readonly offset: number;
  readonly value: string;
}

class Play {
  step = 'the cluster starts';
  readonly #world: FleetWorld;
  readonly #site: Site;
  readonly #random: Random;
  /** The records that a consumer must read. */
  #expected: Written[] = [];
  #sent = 0;

  constructor(world: FleetWorld, site: Site) {
    this.#world = world;
    this.#site = site;
    this.#random = world.random('tiering trial');
  }

  async run(trial: TieringTrial): Promise<void> {
    const { admin } = await this.#site.start();
    const sizes = { 'min.insync.replicas': '1', 'segment.bytes': '4096', 'max.message.bytes': '4096' };
    const config = { ...sizes, ...tieredConfig({ bytes: 4_096 }) };
    await admin.topics.create(topicName, { partitions: 1, replicationFactor: 2, config });
    await this.#offload();
    await (trial === 'repair' ? this.#repair() : this.#electUnclean(trial));
    await this.#world.scheduler.time.pass(2 * retentionMs);
    await this.#expectRecords(topicName);
    await this.#restore();
  }

  /** The store drops the copies until the deleted original would have expired, and the coordinator has restarted. */
  async #restore(): Promise<void> {
    const { admin, store } = this.#site;
    const directory = `/remote/${this.#partition.topicId}`;
    const countOriginals = (): number => [...store.objects.keys()].filter((key) => key.includes(directory)).length;
    this.step = 'the restored topic opens';
    await this.#site.sync();
    store.alterRemote = () => undefined;
    const { restoreId } = await admin.backup.plan({ topic: topicName, as: 'copy' });
    const opened = Promise.withResolvers<void>();
    let isDone = false;
    const restoring = insist(this.#world, async () => {
      const { state } = await admin.backup.restore(restoreId, {
        onProgress: ({ isOpen }) => isOpen && opened.resolve(),
      });
      isDone = state === 'done';
    });
    await opened.promise;
    const originals = countOriginals();
    await admin.topics.delete(topicName);
    void writePoints(this.#world, admin);
    await this.#world.scheduler.time.pass(4 * retentionMs);
    if (!isDone && countOriginals() < originals)
      this.#world.fail('safety', 'borrowed objects never expire', `${countOriginals()} of ${originals} are left`);
    await this.#expectRecords('copy');
    if (isDone) this.#world.fail('safety', doneMeansCopied, 'the store has dropped every copy');

    this.step = 'the borrowed objects are copied';
    await this.#site.restartCoordinator();
    store.alterRemote = undefined;
    await restoring;
    await this.#until("a deleted topic's objects expire", () => isDone && countOriginals() === 0);
    await this.#expectRecords('copy');
  }

  async #repair(): Promise<void> {
    const { admin, store } = this.#site;
    this.step = 'the backup is repaired';
    for (const key of store.objects.keys()) if (/\/(chunks|tails)\//.test(key)) store.objects.delete(key);
    if ((await admin.backup.verify()).problems.length === 0) throw new Error('verification missed the lost chunks');
    await this.#offload();
  }

  /** The last leader's final uploads land only after its successor has offloaded other records at their offsets. */
  async #electUnclean(trial: TieringTrial): Promise<void> {
    const { admin, brokers, store } = this.#site;
    const stale = brokers.seat(this.#partition.leaderId);
    const staleEnd = stale.life?.node?.partitions.byName(topicName, 0)?.log?.endOffset ?? 0;
    if (trial === 'leader-diverged') await this.#diverge(stale);
    if (trial === 'leader-empty') brokers.wipe(stale);
    else brokers.crash(stale, 'kill');
    await this.#until('the follower takes over', () => !this.#partition.inSyncReplicas.some((id) => id === stale.id));
    if (trial !== 'leader-ahead') await this.#offload();

    const late = new Map<string, Uint8Array>();
    store.alterRemote = (key, bytes) => void late.set(key, bytes);
    await this.#write();
    await this.#until('the leader uploads', () => late.size > 0);
    brokers.wipe(brokers.seat(this.#partition.leaderId));
    await this.#until('the leader is fenced', () => this.#partition.leaderId === 0);
    store.alterRemote = undefined;
    const keptEnd = Math.max(staleEnd, this.#remoteEnd);
    this.#expected = this.#expected.filter(({ offset }) => offset < keptEnd);

    brokers.start(stale);
    await this.#until('the stale replica returns', () => stale.life?.node?.link.state === 'active');
    const wanted = { topic: topicName, partition: 0, leaderId: stale.id, unsafeLoseRecords: true };
    await admin.leaders.elect([wanted]);
    await this.#until('the stale replica leads', () => this.#partition.leaderId === stale.id);
    await this.#site.start();
    await this.#offload();
    for (const [key, bytes] of late) store.objects.set(key, bytes);
  }

  /** Gives the leader uncommitted records that reach past what its successor will offload. */
  async #diverge({ id }: BrokerSeat): Promise<void> {
    using _cut = this.#site.cutOff(id);
    const producer = this.#site.client.producer({ acks: 'leader' });
    await Promise.all(Array.from({ length: 100 }, () => producer.send(topicName, 'diverged')));
  }

  async #offload(): Promise<void> {
    const offset = await this.#write();
    await this.#until(`offset ${offset} is offloaded`, () => this.#remoteEnd > offset);
    await this.#site.sync();
  }

  /** Interleaves plain records with a committed and an aborted transaction, and returns the first offset. */
  async #write(): Promise<number> {
    this.step = 'records are written';
    const { client } = this.#site;
    const send = async (sender: Pick<Transaction, 'send'>): Promise<Written[]> => {
      const written: Written[] = [];
      for (let left = 6 + 3 * this.#random.next(); left > 0; left--) {
        const value = `v${this.#sent++}`;
        written.push({ value, offset: (await sender.send(topicName, value.padEnd(valueBytes))).offset });
      }
      return written;
    };
    const abort = (transaction: Transaction): Promise<never> => send(transaction).then(() => Promise.reject(abandoned));
    const written = await Promise.all([
      send(client.producer()),
      client.transactionalProducer({ transactionalId: `commits-${this.#sent}` }).transaction(send),
      client
        .transactionalProducer({ transactionalId: `aborts-${this.#sent}` })
        .transaction(abort)
        .catch((error: unknown) => (error === abandoned ? [] : Promise.reject(error))),
    ]);
    const records = written.flat().sort((left, right) => left.offset - right.offset);
    this.#expected.push(...records);
    return records[0]?.offset ?? 0;
  }

  async #expectRecords(topic: string): Promise<void> {
    this.step = `${topic} is read`;
    const read: string[] = [];
    const consumer = this.#site.client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string });
    for await (const { offset, value } of consumer) read.push(`${offset}:${value?.trimEnd()}`);
    const expected = this.#expected.map(({ offset, value }) => `${offset}:${value}`);
    if (read.join() === expected.join()) return;
    this.#world.fail(
      'safety',
      'offloaded records survive elections and repairs',
      `${topic} has ${read}, not ${expected}`,
    );
  }

  async #until(step: string, holds: () => boolean): Promise<void> {
    this.step = step;
    while (!holds()) await this.#world.scheduler.time.pass(100);
  }

  get #partition(): PartitionImage {
    return this.#site.partition as PartitionImage;
  }

  get #remoteEnd(): number {
    return this.#partition.remote?.endOffset ?? 0;
  }
}
