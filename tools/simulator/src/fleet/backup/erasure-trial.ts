/**
 * The history trial that calls the bluff of an erasure's status. Users' messages and jobs are erased, history is pruned, a topic is
 * deleted, replicas move, brokers crash, and restores are planned and run. Whenever the status leaves out the disks or the backup,
 * all of them are searched for the text. Nothing is compressed, so the search depends on no format.
 */
import { codec, type ErasureStatus } from '@fleetmq/client';
import type { Random } from '@fleetmq/shared';
import { wallStartMs } from '../../process.ts';
import { insist, oneOf } from '../operations.ts';
import { ignoreErrors } from '../queues/trials/trial.ts';
import type { FleetWorld } from '../world.ts';
import { Site } from './site.ts';

export const erasureRules = {
  isHidden: 'no consumer gets a record after its erasure',
  keepsOthers: 'consumers get every record that was not removed',
  isTrue: 'what the status leaves out does not have the data',
  isOnTime: 'the data is gone by the promised date',
} as const;

/** Texts that have been removed from a topic, and are followed until they are gone. */
interface Removal {
  readonly topic: string;
  readonly texts: readonly string[];
  erasedAtMs: number;
  promisedMs?: number | undefined;
}

type File = readonly [path: string, bytes: Uint8Array | undefined];

const activityMs = 20_000;
const users = ['ann', 'bob', 'cy'];
const config = { erasable: 'true', 'max.compaction.lag.ms': '3000', 'retention.ms': '-1', 'min.insync.replicas': '1' };
const topicOptions = { partitions: 1, replicationFactor: 2, ifNotExists: true, config };

export class ErasureTrial {
  step = 'data is written and removed';
  readonly #world: FleetWorld;
  readonly #random: Random;
  readonly #objects = new Map<string, Uint8Array>();
  readonly #site: Site;
  readonly #removals = new Set<Removal>();
  #messages: { readonly user: string; readonly text: string; readonly offset: number }[] = [];
  #textCount = 0;
  /** A restored topic has its own copy of the messages, which their status does not cover. */
  #hasCopy = false;

  constructor(world: FleetWorld, sites: DisposableStack) {
    this.#world = world;
    this.#random = world.random('erasure');
    this.#site = sites.use(new Site(world, 'original', this.#objects));
  }

  async run(): Promise<void> {
    const { admin, client } = await this.#site.start();
    for (const topic of ['messages', 'notes']) await admin.topics.create(topic, topicOptions);
    await admin.queues.create('jobs', { partitions: 1, ifNotExists: true, leaseMs: 2_000, keepResultsMs: 3_600_000 });
    const worker = client.queue('jobs', { value: codec.string }).work(({ value }) => value, ignoreErrors);
    const steps = [this.#changeMessages, this.#replaceTopic, this.#eraseJob, this.#move, this.#crash, this.#judge];
    await Promise.all(steps.map((step) => this.#repeat(step)));
    await worker.close();
    await Promise.all([this.#judgeAll(), this.#replaceTopicWhenQuiet()]);
    await this.#judgeAll();
  }

  /** Every other removal empties the journals too, which would hide what this one leaves there. */
  async #replaceTopicWhenQuiet(): Promise<void> {
    await this.#pass(15_000);
    await this.#replaceTopic();
  }

  async #judgeAll(): Promise<void> {
    while (this.#removals.size > 0 && this.#world.failure === undefined) {
      await this.#judge();
      await this.#pass(3_000);
    }
  }

  async #changeMessages(): Promise<void> {
    const sent = users.map((user) => ({ user, text: this.#newText() }));
    const producer = this.#site.client.producer({ compression: 'none' });
    const results = await producer.send(
      sent.map(({ user, text }) => ({
        topic: 'messages',
        key: user,
        value: text,
        headers: { 'fleetmq-subject': user },
      })),
    );
    this.#messages.push(...sent.map((each, index) => ({ ...each, offset: Number(results[index]?.offset) })));
    await oneOf(this.#random, [this.#eraseUser, this.#eraseUser, this.#prune, this.#restore]).call(this);
    await this.#readBehind();
  }

  async #eraseUser(): Promise<void> {
    const user = oneOf(this.#random, users);
    const anyOf = [oneOf(this.#random, [{ subject: user }, { key: user }])];
    await insist(this.#world, () => this.#site.admin.erase('messages', { anyOf }));
    this.#removeMessages('erasures', (each) => each.user === user);
  }

  async #prune(): Promise<void> {
    const { offset: beforeOffset } = oneOf(this.#random, this.#messages);
    await insist(this.#world, () =>
      this.#site.admin.deleteRecords([{ topic: 'messages', partition: 0, beforeOffset }]),
    );
    this.#removeMessages('prunings', ({ offset }) => offset < beforeOffset);
  }

  #removeMessages(what: string, isRemoved: (message: { user: string; offset: number }) => boolean): void {
    const texts = this.#messages.filter(isRemoved).map(({ text }) => text);
    this.#messages = this.#messages.filter((each) => !isRemoved(each));
    this.#follow(what, 'messages', texts);
  }

  /** Reads as a consumer does that has not seen any message yet. */
  async #readBehind(): Promise<void> {
    const options = { topic: 'messages', from: 'earliest', until: 'end', value: codec.string } as const;
    const read: string[] = [];
    for await (const { value } of this.#site.client.consumer(options)) read.push(value ?? '');
    const remaining = this.#messages.map(({ text }) => text);
    const extra = read.find((text) => !remaining.includes(text));
    if (extra !== undefined) this.#world.fail('safety', erasureRules.isHidden, extra);
    const missing = remaining.find((text) => !read.includes(text));
    if (missing !== undefined) this.#world.fail('safety', erasureRules.keepsOthers, missing);
  }

  async #restore(): Promise<void> {
    const { admin } = this.#site;
    await this.#site.sync();
    this.#hasCopy = true;
    const as = `copy-${this.#textCount}`;
    let restoreId = '';
    await insist(this.#world, async () => {
      ({ restoreId } = await admin.backup.plan({ topic: 'messages', as }));
    });
    await insist(this.#world, () => admin.backup.restore(restoreId, { partial: true }));
    await insist(this.#world, () => admin.topics.delete(as), 'TOPIC_NOT_FOUND');
    for (const removal of this.#removals) {
      if (removal.topic === 'messages') Object.assign(removal, { erasedAtMs: this.#nowMs, promisedMs: undefined });
    }
    this.#hasCopy = false;
    this.#world.counts.add('removal: restores');
  }

  async #replaceTopic(): Promise<void> {
    const { admin, client } = this.#site;
    const text = this.#newText();
    await client.producer({ compression: 'none' }).send('notes', text);
    await this.#pass(5_000 * this.#random.next());
    await insist(this.#world, () => admin.topics.delete('notes'), 'TOPIC_NOT_FOUND');
    await insist(this.#world, () => admin.topics.create('notes', topicOptions));
    this.#follow('deleted topics', 'notes', [text]);
  }

  /** Then it plans a restore of a time at which the queue had the result, as `--dry-run` does. */
  async #eraseJob(): Promise<void> {
    const { admin, client } = this.#site;
    const queue = client.queue('jobs', { value: codec.string });
    const text = this.#newText();
    const job = await queue.add(text, { key: 'ann' });
    await insist(this.#world, () => queue.result(job));
    await this.#site.sync();
    const at = new Date((await admin.backup.status())?.backupTimeMs ?? this.#nowMs);
    await insist(this.#world, () => admin.erase('jobs', { anyOf: [{ key: 'ann' }] }));
    this.#follow('erased jobs', 'jobs', [text]);
    await insist(this.#world, () => admin.backup.plan({ topic: 'jobs', as: 'earlier', at }), 'BACKUP_NOT_FOUND');
    await this.#pass(3_000);
  }

  async #move(): Promise<void> {
    const { admin, brokers } = this.#site;
    const leaving = oneOf(this.#random, brokers.seats);
    const replicas = brokers.seats.filter((seat) => seat !== leaving).map(({ id }) => id);
    // It is refused while another is running, or a broker is down.
    await admin.reassignments.start([{ topic: 'messages', partition: 0, replicas }]).then(
      () => this.#world.counts.add('removal: reassignments'),
      () => undefined,
    );
    await this.#pass(3_000);
  }

  async #crash(): Promise<void> {
    await this.#pass(20_000 * this.#random.next());
    await this.#site.restart(oneOf(this.#random, this.#site.brokers.seats).id);
  }

  async #judge(): Promise<void> {
    for (const removal of this.#removals) {
      const { topic, erasedAtMs } = removal;
      const status = await this.#site.admin.erasureStatus(topic, { erasedAtMs }).catch(() => undefined);
      const isCurrent = removal.erasedAtMs === erasedAtMs && !(topic === 'messages' && this.#hasCopy);
      if (status !== undefined && isCurrent) this.#check(removal, status);
    }
  }

  #check(removal: Removal, { holders, goneByMs }: ErasureStatus): void {
    const { fail, counts } = this.#world;
    const isUnlisted = ([path]: File): boolean => holders.every(({ kind }) => !holdersOf(path).includes(kind));
    const found = search([...this.#files(), ...this.#objects].filter(isUnlisted), removal.texts);
    if (found.length > 0)
      fail('safety', erasureRules.isTrue, `${found[0]} of ${removal.topic}, beside ${JSON.stringify(holders)}`);
    // A log that is set aside after a crash stays for an hour, which the status then says.
    const [holder] = holders.filter(({ kind }) => kind !== 'set-aside');
    if (holders.every(({ kind }) => kind !== 'set-aside')) removal.promisedMs ??= goneByMs;
    if (holder === undefined) {
      counts.add(holders.length === 0 ? 'removal: verdicts of gone' : 'removal: left in a log that was set aside');
      this.#removals.delete(removal);
    } else if (this.#nowMs > (removal.promisedMs ?? Number.POSITIVE_INFINITY)) {
      fail('liveness', erasureRules.isOnTime, `${removal.topic}: ${holder.description}`);
    }
    this.step = `${removal.topic}: ${holder?.description}`;
  }

  #files(): File[] {
    return this.#site.brokers.seats.flatMap(({ id, memory }) =>
      memory.paths().map((path): File => [`broker ${id}: ${path}`, memory.peek(path)]),
    );
  }

  #follow(what: string, topic: string, texts: readonly string[]): void {
    this.#world.counts.add(`removal: ${what}`);
    this.#removals.add({ topic, texts, erasedAtMs: this.#nowMs });
  }

  async #repeat(step: () => Promise<void>): Promise<void> {
    for (const endMs = this.#nowMs + activityMs; this.#nowMs < endMs; await this.#pass(4_000 * this.#random.next()))
      await step.call(this);
  }

  #newText(): string {
    return `[marked text ${this.#textCount++}]`;
  }

  get #nowMs(): number {
    return wallStartMs + this.#world.scheduler.time.nowMs;
  }

  #pass(ms: number): Promise<void> {
    return this.#world.scheduler.time.pass(ms);
  }
}

/** Returns the kinds of holders of which one must be listed while this file has the data. A broker that is down is a `disk`. */
function holdersOf(path: string): string[] {
  if (!path.startsWith('broker ')) return ['backup'];
  if (/: (strays|kept)\//.test(path)) return ['disk', 'set-aside'];
  return path.endsWith('.plan') ? ['disk', 'restore-plan'] : ['disk'];
}

function search(files: readonly File[], texts: readonly string[]): string[] {
  const found: string[] = [];
  for (const [path, bytes = new Uint8Array()] of files) {
    const content = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    found.push(...texts.filter((text) => content.includes(text)).map((text) => `${path} has ${text}`));
  }
  return found;
}
