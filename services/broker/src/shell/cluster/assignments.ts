/**
 * Commands about single partitions. Truth is the watch: a command waits until the watch has brought what it announces, and this
 * broker has done it. An older one is refused: it must never undo what came later. So is one that the metadata contradict: nothing
 * here is done that they do not say, and nothing is called done that is not.
 */
import type { PartitionImage, TopicImage } from '@fleetmq/metadata';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import { type BrokerId, DomainError, formatTopicPartition, type Timers, type TopicId } from '@fleetmq/shared';
import type { Partitions } from '../partitions/partitions.ts';

export interface AssignmentCommand {
  /** Raft term of the controller that sends it. */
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
 * Each call resolves with the applied version. STALE_EPOCH for an older controller or version, NOT_AVAILABLE when the watch does not
 * bring the announced one within 5 s, INVALID_REQUEST when that says otherwise.
 */
export class Assignments {
  readonly #options: AssignmentsOptions;
  #controllerEpoch = 0n;

  constructor(options: AssignmentsOptions) {
    this.#options = options;
  }

  /** This broker is a replica of the partition, and has opened its log or failed to. TOPIC_NOT_FOUND, PARTITION_NOT_FOUND. */
  async assign(command: AssignmentCommand, signal: AbortSignal): Promise<number> {
    const version = await this.#follow(command, signal);
    const { topic, partition } = this.#require(command);
    if (!this.#isReplicaOf(partition)) {
      const name = formatTopicPartition(topic.name, command.partition);
      throw new DomainError(
        'INVALID_REQUEST',
        `${name} is on brokers ${partition.replicas.join(', ')}, not on this one`,
      );
    }
    await this.#options.partitions.settled(command);
    return version;
  }

  /** This broker is no replica of the partition, and has deleted its log. */
  async remove(command: AssignmentCommand, signal: AbortSignal): Promise<number> {
    const version = await this.#follow(command, signal);
    const partition = this.#options.watch.image.partition(command.topicId as TopicId, command.partition);
    if (partition !== undefined && this.#isReplicaOf(partition)) {
      const text = `by metadata version ${version} this broker is a replica of the partition: move it to another one first`;
      throw new DomainError('INVALID_REQUEST', text);
    }
    await this.#options.partitions.settled(command);
    return version;
  }

  /** The topic has these settings, and the log goes by them. TOPIC_NOT_FOUND, PARTITION_NOT_FOUND. */
  async configure(
    command: AssignmentCommand & { readonly config: Readonly<Record<string, string>> },
    signal: AbortSignal,
  ): Promise<number> {
    const version = await this.#follow(command, signal);
    const { topic } = this.#require(command);
    const names = new Set([...topic.config.keys(), ...Object.keys(command.config)]);
    const other = [...names].filter((name) => topic.config.get(name) !== command.config[name]);
    if (other.length === 0) return version;
    const text = `metadata version ${version} says otherwise of topic ${topic.name}: ${other.join(', ')}`;
    throw new DomainError('INVALID_REQUEST', text);
  }

  async #follow(command: AssignmentCommand, signal: AbortSignal): Promise<number> {
    if (command.controllerEpoch < this.#controllerEpoch) {
      const text = `controller epoch ${this.#controllerEpoch} is known, not ${command.controllerEpoch}`;
      throw new DomainError('STALE_EPOCH', text);
    }
    this.#controllerEpoch = command.controllerEpoch;
    const { watch } = this.#options;
    const { version } = watch;
    if (command.metadataVersion < BigInt(version)) {
      throw new DomainError('STALE_EPOCH', `metadata version ${version} is applied, not ${command.metadataVersion}`);
    }
    await this.#reach(Number(command.metadataVersion), signal);
    return watch.version;
  }

  #require({ topicId, partition: number }: AssignmentCommand): { topic: TopicImage; partition: PartitionImage } {
    const { image } = this.#options.watch;
    const topic = image.topicById(topicId as TopicId);
    if (topic === undefined) throw new DomainError('TOPIC_NOT_FOUND', `there is no topic with id ${topicId}`);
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
