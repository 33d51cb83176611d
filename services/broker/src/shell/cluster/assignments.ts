/**
 * Handles commands about individual partitions. The metadata watch is the source of truth, so a command waits until the
 * watch has delivered the change and this broker has applied it. A stale command is rejected, because it must never
 * undo a later change. So is one that contradicts the metadata: the broker does nothing that the metadata does not say,
 * and never reports success for something that it has not done.
 */
import type { PartitionImage, TopicImage } from '@fleetmq/metadata';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import { type BrokerId, DomainError, formatTopicPartition, type Timers, type TopicId } from '@fleetmq/shared';
import type { Partitions } from '../partitions/partitions.ts';

export interface AssignmentCommand {
  /** The Raft term of the controller that sent the command. */
  readonly controllerEpoch: bigint;
  readonly metadataVersion: bigint;
  readonly topicId: string;
  readonly partition: number;
}

const waitMaxMs = 5_000;

export interface AssignmentsOptions {
  readonly localId: number;
  readonly watch: MetadataWatch;
  readonly timers: Timers;
  readonly partitions: Pick<Partitions, 'settled'>;
}

/**
 * Each call resolves with the applied metadata version. It rejects with STALE_EPOCH for an older controller or version,
 * with NOT_AVAILABLE if the watch does not deliver the announced version within 5 s, and with INVALID_REQUEST if that
 * version contradicts the command.
 */
export class Assignments {
  readonly #options: AssignmentsOptions;
  #controllerEpoch = 0n;

  constructor(options: AssignmentsOptions) {
    this.#options = options;
  }

  /**
   * Resolves once this broker is a replica of the partition and has opened its log or failed to. Can reject with
   * TOPIC_NOT_FOUND or PARTITION_NOT_FOUND.
   */
  async assign(command: AssignmentCommand, signal: AbortSignal): Promise<number> {
    const version = await this.#follow(command, signal);
    const { topic, partition } = this.#require(command);
    if (!this.#isReplicaOf(partition)) {
      const name = formatTopicPartition(topic.name, command.partition);
      throw new DomainError(
        'INVALID_REQUEST',
        `${name} is assigned to brokers ${partition.replicas.join(', ')}, not to this one`,
      );
    }
    await this.#options.partitions.settled(command);
    return version;
  }

  /** Resolves once this broker is no longer a replica of the partition and has deleted its log. */
  async remove(command: AssignmentCommand, signal: AbortSignal): Promise<number> {
    const version = await this.#follow(command, signal);
    const partition = this.#options.watch.image.partition(command.topicId as TopicId, command.partition);
    if (partition !== undefined && this.#isReplicaOf(partition)) {
      const text = `this broker is still a replica of the partition at metadata version ${version}: reassign the partition first`;
      throw new DomainError('INVALID_REQUEST', text);
    }
    await this.#options.partitions.settled(command);
    return version;
  }

  /**
   * Resolves once the topic has these settings and the log uses them. Can reject with TOPIC_NOT_FOUND or
   * PARTITION_NOT_FOUND.
   */
  async configure(
    command: AssignmentCommand & { readonly config: Readonly<Record<string, string>> },
    signal: AbortSignal,
  ): Promise<number> {
    const version = await this.#follow(command, signal);
    const { topic } = this.#require(command);
    const names = new Set([...topic.config.keys(), ...Object.keys(command.config)]);
    const other = [...names].filter((name) => topic.config.get(name) !== command.config[name]);
    if (other.length === 0) return version;
    const text = `the request contradicts metadata version ${version} for topic ${topic.name}: ${other.join(', ')}`;
    throw new DomainError('INVALID_REQUEST', text);
  }

  async #follow(command: AssignmentCommand, signal: AbortSignal): Promise<number> {
    if (command.controllerEpoch < this.#controllerEpoch) {
      const text = `stale controller epoch ${command.controllerEpoch}: the current one is ${this.#controllerEpoch}`;
      throw new DomainError('STALE_EPOCH', text);
    }
    this.#controllerEpoch = command.controllerEpoch;
    const { watch } = this.#options;
    const { version } = watch;
    if (command.metadataVersion < BigInt(version)) {
      throw new DomainError(
        'STALE_EPOCH',
        `stale metadata version ${command.metadataVersion}: version ${version} is already applied`,
      );
    }
    await this.#reach(Number(command.metadataVersion), signal);
    return watch.version;
  }

  #require({ topicId, partition: number }: AssignmentCommand): { topic: TopicImage; partition: PartitionImage } {
    const { image } = this.#options.watch;
    const topic = image.topicById(topicId as TopicId);
    if (topic === undefined) throw new DomainError('TOPIC_NOT_FOUND', `topic with ID ${topicId} does not exist`);
    const partition = image.partition(topic.topicId, number);
    if (partition !== undefined) return { topic, partition };
    throw new DomainError('PARTITION_NOT_FOUND', `topic ${topicId} has no partition ${number}`);
  }

  #isReplicaOf({ replicas }: PartitionImage): boolean {
    return replicas.includes(this.#options.localId as BrokerId);
  }

  async #reach(version: number, signal: AbortSignal): Promise<void> {
    const late = new AbortController();
    const timer = this.#options.timers.after(waitMaxMs, () => {
      late.abort(new DomainError('NOT_AVAILABLE', `metadata version ${version} has not arrived yet`));
    });
    try {
      await this.#options.watch.waitForVersion(version, AbortSignal.any([signal, late.signal]));
    } finally {
      timer.cancel();
    }
  }
}
