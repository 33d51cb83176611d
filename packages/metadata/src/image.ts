/**
 * The metadata image is the result of applying all metadata events up to one version, with the indexes that its readers
 * need. The controllers' state machine, every broker and every gateway each hold one. It makes no decisions and returns
 * immutable values. Only its single owner calls `apply`.
 *
 * Invariants:
 * - `version` never decreases.
 * - A name belongs to one topic.
 * - A topic's partitions are numbered from 0 without gaps.
 * - Iteration order depends only on the content, never on its history, so nodes at the same version iterate alike.
 *
 * A violation means a bug in the events, so it fails an assertion.
 */
import { assert, type BrokerId, type MetadataVersion, type TopicId, unreachable } from '@fleetmq/shared';
import { type MetadataEvent, partitionKey } from './events.ts';
import { type BrokerHolding, Holdings } from './holdings.ts';
import { SecurityImage, type SecurityView } from './security-image.ts';
import {
  type BrokerImage,
  type ClusterImage,
  comparePartitions,
  compareReassignments,
  compareText,
  emptyCluster,
  type MetadataSnapshotImage,
  type PartitionImage,
  type ReassignmentImage,
  type TopicImage,
} from './values.ts';

const noPartitions: readonly PartitionImage[] = [];
/** Up to this many changed topics are inserted into the sorted list one by one. With more, the list is sorted again. */
const unsortedMax = 64;

export class MetadataImage {
  #version = 0 as MetadataVersion;
  #cluster = emptyCluster;
  readonly #brokers = new Map<BrokerId, BrokerImage>();
  readonly #topics = new Map<TopicId, TopicImage>();
  readonly #topicsByName = new Map<string, TopicImage>();
  /** Each array is indexed by partition number. */
  readonly #partitions = new Map<TopicId, PartitionImage[]>();
  #partitionCount = 0;
  readonly #holdings = new Holdings();
  /** The partitions that are being reassigned, keyed by `partitionKey`. */
  readonly #moving = new Map<string, PartitionImage>();
  readonly #reassignments = new Map<string, ReassignmentImage>();
  readonly #security = new SecurityImage();
  #sortedBrokers: readonly BrokerImage[] | undefined;
  #sortedTopics: readonly TopicImage[] | undefined;
  /** The names of the topics that have changed since the list was last sorted. */
  readonly #unsorted = new Set<string>();

  static fromSnapshot(snapshot: MetadataSnapshotImage): MetadataImage {
    const image = new MetadataImage();
    const brokers = snapshot.brokers.map((broker): MetadataEvent => ({ kind: 'broker-changed', broker }));
    const topics = snapshot.topics.map((topic): MetadataEvent => ({ kind: 'topic-changed', topic }));
    const partitions = snapshot.partitions.map(
      (partition): MetadataEvent => ({ kind: 'partition-changed', partition }),
    );
    const reassignments = snapshot.reassignments.map(
      (reassignment): MetadataEvent => ({ kind: 'reassignment-changed', reassignment }),
    );
    image.apply(snapshot.version, [
      { kind: 'cluster-changed', cluster: snapshot.cluster },
      ...brokers,
      ...topics,
      ...partitions,
      ...reassignments,
      ...(snapshot.security ?? []).map((entry): MetadataEvent => ({ kind: 'security-changed', entry })),
    ]);
    return image;
  }

  /** The version of the last `apply`, or 0 if nothing has been applied. */
  get version(): MetadataVersion {
    return this.#version;
  }

  get cluster(): ClusterImage {
    return this.#cluster;
  }

  /** Users, ACLs, quotas, token keys and revoked sessions. */
  get security(): SecurityView {
    return this.#security;
  }

  broker(brokerId: BrokerId): BrokerImage | undefined {
    return this.#brokers.get(brokerId);
  }

  /** Returns the brokers sorted by ID. The array is the same until a broker changes. */
  brokers(): readonly BrokerImage[] {
    this.#sortedBrokers ??= [...this.#brokers.values()].sort((left, right) => left.brokerId - right.brokerId);
    return this.#sortedBrokers;
  }

  topicByName(name: string): TopicImage | undefined {
    return this.#topicsByName.get(name);
  }

  topicById(topicId: TopicId): TopicImage | undefined {
    return this.#topics.get(topicId);
  }

  get topicCount(): number {
    return this.#topics.size;
  }

  /** Returns the topics sorted by name. The array is the same until a topic changes. */
  topics(): readonly TopicImage[] {
    if (this.#sortedTopics === undefined) {
      this.#sortedTopics = [...this.#topics.values()].sort((left, right) => compareText(left.name, right.name));
    } else if (this.#unsorted.size > 0) {
      this.#sortedTopics = this.#sortedAnew(this.#sortedTopics);
    }
    this.#unsorted.clear();
    return this.#sortedTopics;
  }

  partition(topicId: TopicId, partition: number): PartitionImage | undefined {
    return this.#partitions.get(topicId)?.[partition];
  }

  /** The total number of partitions across all topics. */
  get partitionCount(): number {
    return this.#partitionCount;
  }

  /** Returns a topic's partitions in order, or an empty array if the topic does not exist. */
  partitions(topicId: TopicId): readonly PartitionImage[] {
    return this.#partitions.get(topicId) ?? noPartitions;
  }

  /**
   * Returns the number of replicas of the topic's first partition, or of its target replicas during a reassignment.
   * Returns 0 if the topic does not exist.
   */
  replicationFactor(topicId: TopicId): number {
    const first = this.partition(topicId, 0);
    return (first?.move?.targetReplicas ?? first?.replicas ?? []).length;
  }

  /**
   * Returns the partitions of which this broker is a replica, sorted by topic ID and then number. It scans their topics
   * on each call.
   */
  partitionsOfBroker(brokerId: BrokerId): readonly PartitionImage[] {
    return this.#holdings
      .topicsOf(brokerId)
      .flatMap((topicId) => this.partitions(topicId).filter(({ replicas }) => replicas.includes(brokerId)));
  }

  /** Returns the broker's replica counts, which are 0 if it has no partitions. */
  holding(brokerId: BrokerId): BrokerHolding {
    return this.#holdings.of(brokerId);
  }

  /** Returns the partitions that are being reassigned, sorted by topic ID and then number. It sorts on each call. */
  movingPartitions(): readonly PartitionImage[] {
    return [...this.#moving.values()].sort(comparePartitions);
  }

  reassignment(reassignmentId: string): ReassignmentImage | undefined {
    return this.#reassignments.get(reassignmentId);
  }

  /** Returns the running reassignments and some finished ones, sorted by start time. It sorts on each call. */
  reassignments(): readonly ReassignmentImage[] {
    return [...this.#reassignments.values()].sort(compareReassignments);
  }

  /** Applies the events in order and sets the image's version to `version`, which must not be lower than before. */
  apply(version: MetadataVersion, events: readonly MetadataEvent[]): void {
    assert(version >= this.#version, `metadata version ${version} is older than ${this.#version}`);
    for (const event of events) this.#applyOne(event);
    this.#version = version;
  }

  /** Returns the complete metadata, sorted by ID. */
  snapshot(): MetadataSnapshotImage {
    const topics = [...this.#topics.values()].sort((left, right) => compareText(left.topicId, right.topicId));
    const security = this.#security.all();
    return {
      version: this.#version,
      cluster: this.#cluster,
      brokers: this.brokers(),
      topics,
      partitions: topics.flatMap((topic) => this.partitions(topic.topicId)),
      reassignments: this.reassignments(),
      ...(security.length > 0 && { security }),
    };
  }

  #applyOne(event: MetadataEvent): void {
    switch (event.kind) {
      case 'broker-changed':
        this.#sortedBrokers = undefined;
        this.#brokers.set(event.broker.brokerId, event.broker);
        return;
      case 'broker-removed':
        this.#sortedBrokers = undefined;
        this.#brokers.delete(event.brokerId);
        return;
      case 'topic-changed':
        this.#changeTopic(event.topic);
        return;
      case 'topic-removed':
        this.#removeTopic(event.topicId);
        return;
      case 'partition-changed':
        this.#changePartition(event.partition);
        return;
      case 'cluster-changed':
        this.#cluster = event.cluster;
        return;
      case 'reassignment-changed':
        this.#reassignments.set(event.reassignment.reassignmentId, event.reassignment);
        return;
      case 'reassignment-removed':
        this.#reassignments.delete(event.reassignmentId);
        return;
      case 'security-changed':
        this.#security.put(event.entry);
        return;
      case 'security-removed':
        this.#security.remove(event.key);
        return;
      default:
        unreachable(event);
    }
  }

  #changeTopic(topic: TopicImage): void {
    const known = this.#topics.get(topic.topicId);
    const holder = this.#topicsByName.get(topic.name);
    assert(known === undefined || known.name === topic.name, `topic ${topic.topicId} changed its name`);
    assert(holder === undefined || holder.topicId === topic.topicId, `two topics are named ${topic.name}`);
    assert(
      topic.partitionCount >= this.partitions(topic.topicId).length,
      `topic ${topic.name} shrank to ${topic.partitionCount} partitions`,
    );
    this.#noteUnsorted(topic.name);
    this.#topics.set(topic.topicId, topic);
    this.#topicsByName.set(topic.name, topic);
  }

  #removeTopic(topicId: TopicId): void {
    const topic = this.#topics.get(topicId);
    if (topic === undefined) return;
    for (const partition of this.partitions(topicId)) {
      this.#holdings.remove(partition);
      this.#noteMove(partition, undefined);
    }
    this.#partitionCount -= this.partitions(topicId).length;
    this.#noteUnsorted(topic.name);
    this.#partitions.delete(topicId);
    this.#topics.delete(topicId);
    this.#topicsByName.delete(topic.name);
  }

  #changePartition(partition: PartitionImage): void {
    const { topicId, partition: number } = partition;
    const topic = this.#topics.get(topicId);
    assert(topic !== undefined, `partition ${number} of the unknown topic ${topicId}`);
    assert(number < topic.partitionCount, `topic ${topic.name} has no partition ${number}`);
    const partitions = this.#partitions.get(topicId) ?? [];
    assert(number <= partitions.length, `topic ${topic.name} has a gap before partition ${number}`);
    const before = partitions[number];
    partitions[number] = partition;
    this.#partitions.set(topicId, partitions);
    if (before === undefined) this.#partitionCount++;
    if (before?.replicas !== partition.replicas) {
      if (before !== undefined) this.#holdings.remove(before);
      this.#holdings.add(partition);
    }
    this.#noteMove(before, partition);
  }

  /** After many changes the sorted list is dropped, so that `#unsorted` stays bounded if `topics` is never called. */
  #noteUnsorted(name: string): void {
    if (this.#sortedTopics === undefined) return;
    this.#unsorted.add(name);
    if (this.#unsorted.size > unsortedMax) this.#sortedTopics = undefined;
  }

  /** Returns a copy of the sorted list with each changed topic inserted, replaced or removed. */
  #sortedAnew(sorted: readonly TopicImage[]): readonly TopicImage[] {
    const topics = [...sorted];
    for (const name of this.#unsorted) {
      const position = positionOf(topics, name);
      const topic = this.#topicsByName.get(name);
      const was = topics[position]?.name === name ? 1 : 0;
      topics.splice(position, was, ...(topic === undefined ? [] : [topic]));
    }
    return topics;
  }

  #noteMove(before: PartitionImage | undefined, after: PartitionImage | undefined): void {
    if (after?.move !== undefined) this.#moving.set(partitionKey(after), after);
    else if (before?.move !== undefined) this.#moving.delete(partitionKey(before));
  }
}

/** Returns the index of the first topic whose name does not sort before `name`. */
function positionOf(topics: readonly TopicImage[], name: string): number {
  let low = 0;
  let high = topics.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((topics[middle] as TopicImage).name < name) low = middle + 1;
    else high = middle;
  }
  return low;
}
