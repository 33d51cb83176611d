/** Keeps the closed topics of one import in step with Kafka: their number, their partitions and their records. */
import { setTimeout as sleep } from 'node:timers/promises';
import { formatImportMark, parseImportMark } from '@fleetmq/metadata';
import { DomainError, isDomainError, mapConcurrently } from '@fleetmq/shared';
import { concurrentCalls, copyPass } from './copier.ts';
import { isTransient, refusal } from './failures.ts';
import type { GroupReader } from './kafka-groups.ts';
import type { KafkaSource, SourceTopic } from './kafka-source.ts';
import { type CopyContext, PartitionCopy } from './partition-copy.ts';
import { alreadyExists, type PlannedTopic, type PlanOptions, planTopics, replacement, topicNotes } from './plan.ts';
import { isImportable, topicMatcher } from './selection.ts';
import type { ImportTarget } from './target.ts';

export interface ImportContext extends CopyContext {
  readonly source: KafkaSource;
  readonly target: ImportTarget;
  readonly options: PlanOptions;
  readonly signal: AbortSignal;
  /** How long transient failures may prevent all progress. */
  readonly stallMs: number;
  readonly say: (text: string) => void;
  readonly groups: GroupReader;
  /** Whether the topics may stay closed for so long that they must be compacted meanwhile. */
  readonly isFollowing: boolean;
}

export interface TopicCopy {
  readonly plan: PlannedTopic;
  readonly partitions: PartitionCopy[];
}

const retryPauseMs = 500;
const fullPauseMs = 2_000;
const compactionCheckMs = 3_000;
const recopiesMax = 5;
/** A broker that is starting can serve outdated metadata, so a topic must be missing for this long. */
const missingMaxMs = 5_000;

/** Runs `work` until it has no transient failure. Each new reason is reported, and the last one is thrown after `stallMs`. */
export async function persist<Result>(
  { signal, stallMs, say }: Pick<ImportContext, 'signal' | 'stallMs' | 'say'>,
  work: (onProgress: () => void) => Promise<Result>,
): Promise<Result> {
  let failingSinceMs: number | undefined;
  let reported = '';
  for (;;) {
    try {
      return await work(() => (failingSinceMs = undefined));
    } catch (error) {
      if (!isTransient(error) || signal.aborted) throw error;
      // One failure is not worth a notice, because any leader change causes it.
      const isRepeated = failingSinceMs !== undefined;
      failingSinceMs ??= performance.now();
      if (performance.now() - failingSinceMs > stallMs) throw error;
      const isFull = error.code === 'DISK_FULL';
      if (isRepeated && error.message !== reported)
        say(isFull ? `paused until there is more disk space: ${error.message}` : `retrying: ${error.message}`);
      if (isRepeated) reported = error.message;
      await sleep(isFull && isRepeated ? fullPauseMs : retryPauseMs, undefined, { signal });
    }
  }
}

export class RunningImport {
  readonly context: ImportContext;
  readonly topics: Map<string, TopicCopy> = new Map();
  readonly #recopies = new Map<string, number>();
  #missingSinceMs: number | undefined;
  #compactionCheckAtMs = 0;

  constructor(context: ImportContext) {
    this.context = context;
  }

  get partitions(): PartitionCopy[] {
    return [...this.topics.values()].flatMap(({ partitions }) => partitions);
  }

  /** Creates the topics that are new. The first comes alone, so that two commands that start together cannot split them. */
  async add(topics: readonly PlannedTopic[]): Promise<void> {
    for (const some of [topics.slice(0, 1), topics.slice(1)])
      await mapConcurrently(some, concurrentCalls / 4, (topic) => persist(this.context, () => this.#add(topic)));
  }

  /** Resolves once every partition has all that Kafka had committed at some moment during this call. */
  catchUp(): Promise<void> {
    return persist(this.context, async (onProgress) => {
      do {
        await this.#refresh();
        const { hasProgressed, problem } = await copyPass(this.context.source, this.partitions, this.context.signal);
        if (hasProgressed) onProgress();
        await this.#recopyOutdated();
        await this.#allowCompaction();
        if (problem !== undefined) throw problem;
      } while (!this.partitions.every(({ isCaughtUp }) => isCaughtUp));
    });
  }

  /** Opens the topics and records where their copies end. If they are already open, it can only raise those ends. */
  async open(): Promise<void> {
    const ends = new Map(
      [...this.topics].map(([name, { partitions }]) => [name, partitions.map(({ storedEnd }) => storedEnd)]),
    );
    await persist(this.context, () => this.context.target.finish([...ends.keys()], ends));
  }

  /**
   * Starts a new copy of each topic that was compacted here although Kafka has stopped compacting it, and so keeps records that the
   * copy lacks. Returns the partitions of the topics that Kafka still compacts.
   */
  async checkCompacted(): Promise<PartitionCopy[]> {
    const { source, target, options, say } = this.context;
    const isThinned = ({ partitions }: TopicCopy): boolean => partitions.some((each) => each.isThinned);
    const topics = [...this.topics.values()].filter((each) => each.plan.tombstoneMs !== undefined || isThinned(each));
    if (topics.length === 0) return [];
    const compacted: PartitionCopy[] = [];
    for (const plan of await planTopics(
      source,
      target,
      topics.map(({ plan }) => plan.source),
      options,
    )) {
      const topic = this.topics.get(plan.name) as TopicCopy;
      if (plan.tombstoneMs !== undefined) compacted.push(...topic.partitions);
      else if (isThinned(topic)) {
        say(`Kafka no longer compacts ${plan.name}, whose copy has been compacted, so the topic is copied again`);
        await this.#recopy({ ...topic, plan });
      }
    }
    return compacted;
  }

  /** Throws TOPIC_NOT_FOUND if another command has finished or abandoned the import. */
  async assertClosed(): Promise<void> {
    const { target } = this.context;
    const closed = await persist(this.context, () => target.closedTopics());
    if (closed.some(({ importId }) => importId === target.importId)) return;
    throw new DomainError('TOPIC_NOT_FOUND', `${target.importId} no longer has any closed topics`);
  }

  async #add(plan: PlannedTopic): Promise<void> {
    const { name, sourceId, partitionCount, replicationFactor, config, storedPartitionCount } = plan;
    if (storedPartitionCount === 0) {
      await this.context.target
        .create({ name, sourceId, partitionCount, replicationFactor, config })
        .catch((error: unknown) => {
          throw isDomainError(error) && error.code === 'TOPIC_ALREADY_EXISTS' ? alreadyExists([name]) : error;
        });
    }
    const topic = { plan, partitions: [] };
    this.#addCopies(topic, plan.source, storedPartitionCount || partitionCount);
    this.topics.set(name, topic);
  }

  #addCopies({ plan, partitions }: TopicCopy, source: SourceTopic, count: number): void {
    const isEmpty = plan.storedPartitionCount === 0;
    const mark = parseImportMark(formatImportMark(this.context.target.importId, plan.sourceId));
    const options = {
      tombstoneMs: plan.tombstoneMs,
      isEmpty,
      startedAtMs: isEmpty ? Date.now() : (mark?.startedAtMs ?? 0),
    };
    for (const each of source.partitions.slice(partitions.length, count))
      partitions.push(new PartitionCopy(each, options, this.context));
  }

  async #refresh(): Promise<void> {
    const { source, target, options, say } = this.context;
    const all = new Map((await source.topics()).map((topic) => [topic.name, topic]));
    for (const [name, topic] of this.topics) {
      const now = this.#requireSame(topic, all.get(name));
      if (now.partitions.length > topic.partitions.length) await this.#grow(topic, now);
      for (const copy of topic.partitions) copy.relocate(now.partitions[copy.source.partition] ?? copy.source);
    }
    this.#missingSinceMs = undefined;
    const isSelected = topicMatcher(options);
    const added = [...all.values()].filter(
      (each) => !this.topics.has(each.name) && isSelected(each.name) && isImportable(each, options),
    );
    if (added.length === 0) return;
    const planned = await planTopics(source, target, added, options);
    for (const text of [...planned.map(({ name }) => `adding the new topic ${name}`), ...topicNotes(planned)])
      say(text);
    await this.add(planned);
  }

  #requireSame({ plan, partitions }: TopicCopy, now: SourceTopic | undefined): SourceTopic {
    const error = replacement({ ...plan, partitionCount: partitions.length }, now);
    if (error === undefined) return now as SourceTopic;
    this.#missingSinceMs ??= performance.now();
    if (performance.now() - this.#missingSinceMs > missingMaxMs) throw error;
    throw new DomainError('NOT_AVAILABLE', error.message);
  }

  async #grow(topic: TopicCopy, source: SourceTopic): Promise<void> {
    const { target } = this.context;
    const stored = (await target.closedTopics()).find(
      ({ name, importId }) => name === source.name && importId === target.importId,
    );
    if (stored === undefined)
      throw new DomainError('TOPIC_NOT_FOUND', `topic ${source.name} is no longer being imported`);
    if (stored.partitionCount < source.partitions.length) {
      await target.admin.topics.addPartitions(source.name, source.partitions.length, target.bounds);
      // This brings the metadata version that has the new partitions.
      await target.closedTopics();
    }
    this.#addCopies(topic, source, source.partitions.length);
  }

  async #allowCompaction(): Promise<void> {
    if (!this.context.isFollowing || performance.now() < this.#compactionCheckAtMs) return;
    this.#compactionCheckAtMs = performance.now() + compactionCheckMs;
    await mapConcurrently(await this.checkCompacted(), concurrentCalls, (copy) => copy.allowCompaction());
  }

  async #recopyOutdated(): Promise<void> {
    const { say } = this.context;
    for (const [name, { plan, partitions }] of this.topics) {
      if (!partitions.some(({ isOutdated }) => isOutdated)) continue;
      const count = (this.#recopies.get(name) ?? 0) + 1;
      if (count > recopiesMax) {
        const advice = 'raise its delete.retention.ms in Kafka above the time that a copy takes, and run this again';
        throw refusal('SOURCE_CHANGED', `Kafka compacted ${name} during each of ${count} copies`, advice);
      }
      this.#recopies.set(name, count);
      say(`Kafka has compacted records of ${name} that were copied earlier, so the topic is copied again`);
      await this.#recopy({ plan, partitions });
    }
  }

  async #recopy({ plan, partitions }: TopicCopy): Promise<void> {
    await persist(this.context, () => this.context.target.discard(plan.name));
    const source = { ...plan.source, partitions: partitions.map(({ source }) => source) };
    await this.add([{ ...plan, source, partitionCount: partitions.length, storedPartitionCount: 0 }]);
  }
}
