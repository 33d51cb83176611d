/**
 * The public face of administration, which the files in `admin/` implement. Most calls go to a gateway, which forwards
 * them to the controller leader; a client connected only to brokers gets UNIMPLEMENTED for those.
 */

import type { DescMessage, DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import type { BrokerMetadata } from '@fleetmq/gen/common/metadata';
import type { ControllerStatus } from '@fleetmq/gen/controller/admin';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkBounds } from '../options/call-bounds.ts';
import { checkBody } from '../rpc/errors.ts';
import type { PartitionListing, PartitionRef, Position } from '../rpc/offsets.ts';
import type { Acls } from './acls.ts';
import type { Backup } from './backup.ts';
import type { AdminDeps } from './calls.ts';
import type { ClusterConfig } from './cluster-config.ts';
import type { Condition } from './conditions.ts';
import { deferredSections } from './deferred-sections.ts';
import type { EraseOptions } from './erase.ts';
import type { EraseResult, EraseSelectedOptions } from './erase-selected.ts';
import type { ErasureStatus } from './erasure-status.ts';
import type { Features } from './features.ts';
import type { Groups } from './groups.ts';
import type { Leaders } from './leaders.ts';
import type { Metrics } from './metrics.ts';
import type { Nodes } from './nodes.ts';
import { adminPart } from './on-demand.ts';
import type { Queues } from './queues.ts';
import type { Quotas } from './quotas.ts';
import type { Reassignments } from './reassignments.ts';
import type { Records } from './records.ts';
import type { PartitionRepair, RepairOptions } from './repair.ts';
import type { Schemas } from './schemas.ts';
import type { Servers } from './servers.ts';
import type { Topics } from './topics.ts';
import type { Transactions } from './transactions.ts';
import type {
  AddControllerOptions,
  ClusterDescription,
  ClusterMetadata,
  ControllerAddress,
  DrainedBroker,
  DrainOptions,
  ListOffsetsOptions,
  OffsetListing,
} from './types.ts';
import type { Users } from './users.ts';

/**
 * Manages a cluster; use it as `client.admin`. Every call throws INVALID_REQUEST for an invalid or unknown argument,
 * and UNAUTHORIZED if the ACLs do not allow it. It retries retriable errors until its `timeoutMs` expires. Kafka:
 * `AdminClient`. Most calls need a client that connects with `url`.
 */
export class Admin {
  readonly #deps: AdminDeps;
  readonly #records: Records;
  readonly #nodes: Nodes;
  /** Creates, lists, describes, configures and deletes topics. */
  declare readonly topics: Topics;
  /** Moves replicas between brokers. */
  declare readonly reassignments: Reassignments;
  /** Elects partition leaders. */
  declare readonly leaders: Leaders;
  /** The cluster-wide defaults for topic settings. */
  declare readonly clusterConfig: ClusterConfig;
  /** The cluster's feature levels, such as `metadata.version`. */
  declare readonly features: Features;
  /** Lists, describes and aborts transactions. */
  declare readonly transactions: Transactions;
  /** Lists, describes, resets and deletes consumer groups. */
  declare readonly groups: Groups;
  /** Creates and describes job queues, and lists, retries and discards their jobs. */
  declare readonly queues: Queues;
  /** Sets, checks, reads and deletes the schemas of topics. */
  declare readonly schemas: Schemas;
  /** Creates, lists and deletes the users who log in with a password. */
  declare readonly users: Users;
  /** Creates, lists, tests and deletes access rules. */
  declare readonly acls: Acls;
  /** Limits the throughput of users and clients. */
  declare readonly quotas: Quotas;
  /** Reports recent throughput, and the size and rates of topics. */
  declare readonly metrics: Metrics;
  /** Reports on the backup, verifies it and restores from it. */
  declare readonly backup: Backup;
  /** Invites, lists and removes the machines of a cluster of `fleetmq server` processes. */
  declare readonly servers: Servers;

  constructor(deps: AdminDeps) {
    const { records, nodes, ...sections } = (deps.parts.loaded(adminPart)?.createSections ?? deferredSections)(deps);
    this.#deps = deps;
    this.#records = records;
    this.#nodes = nodes;
    // Naming each section here would add to a browser's first download.
    Object.assign(this, sections satisfies Pick<Admin, keyof typeof sections>);
  }

  /** Returns the controllers, the brokers and the cluster's health. The read is linearizable. */
  describeCluster(options: CallBounds = {}): Promise<ClusterDescription> {
    return this.#nodes.describeCluster(options);
  }

  /**
   * Returns what is wrong with the cluster now, errors first, as far as the caller may describe the subjects. A node that does
   * not respond is itself a condition, so this works without a controller quorum.
   *
   * @see docs/operating/monitoring.md#conditions
   * @example
   * for (const { severity, message, remedy } of await client.admin.conditions()) console.log(severity, message, remedy);
   */
  conditions(options: CallBounds = {}): Promise<Condition[]> {
    return this.#nodes.conditions(options);
  }

  /** Returns the controllers and their replication progress, ordered by ID. The read is linearizable. */
  listControllers(options: CallBounds = {}): Promise<readonly ControllerStatus[]> {
    return this.#nodes.listControllers(options);
  }

  /**
   * Adds the controller that runs at an address, and returns its ID. It joins as a learner and is promoted to voter
   * once it has caught up, unless `learnerOnly` is set. The call is idempotent.
   */
  addController(address: ControllerAddress, options: AddControllerOptions = {}): Promise<number> {
    return this.#nodes.addController(address, options);
  }

  /**
   * Replaces a voter with the controller that runs at an address, in one step once that has caught up, and returns the
   * new controller's ID. The call is idempotent.
   */
  replaceController(
    replacedId: number,
    address: ControllerAddress,
    options: Omit<AddControllerOptions, 'learnerOnly'> = {},
  ): Promise<number> {
    return this.#nodes.replaceController(replacedId, address, options);
  }

  /**
   * Removes a controller from the quorum.
   *
   * @throws INVALID_REQUEST if it is not a member, or is the only voter.
   * @throws NOT_ENOUGH_REPLICAS if the others would have no active majority, unless `force` is set.
   */
  removeController(id: number, options: CallBounds & { readonly force?: boolean } = {}): Promise<void> {
    return this.#nodes.removeController(id, options);
  }

  /**
   * Transfers controller leadership to `target`, by default the most up-to-date voter, and returns the new leader's ID.
   */
  transferController(target = 0, options: CallBounds = {}): Promise<number> {
    return this.#nodes.transferController(target, options);
  }

  /**
   * Moves a broker's leaderships to other brokers, and keeps it from leading until the drain is cancelled. Calling it
   * again moves the partitions that have become ready since.
   *
   * @throws INVALID_REPLICATION_FACTOR if `moveReplicas` is set and the other brokers cannot take the replicas.
   */
  drainBroker(id: number, options: DrainOptions = {}): Promise<DrainedBroker> {
    return this.#nodes.drainBroker(id, options);
  }

  /**
   * Removes a broker that will not return from the cluster's metadata.
   *
   * @throws INVALID_REQUEST if it is in service, is a partition's last in-sync replica or, without `force`, holds
   * replicas.
   * @throws BROKER_NOT_FOUND.
   */
  unregisterBroker(id: number, options: CallBounds & { readonly force?: boolean } = {}): Promise<void> {
    return this.#nodes.unregisterBroker(id, options);
  }

  /** Returns the cluster's ID, nodes, security mode and versions, as the responding server knows them. */
  async clusterMetadata(given: CallBounds = {}): Promise<ClusterMetadata> {
    const options = checkBounds('clusterMetadata()', given);
    // `connect` makes this call, so it must not need the admin part.
    const { metadata, clientId, timeoutMs } = this.#deps;
    const response = await metadata.call({ timeoutMs, ...options }, async (channel, call) =>
      checkBody(await channel.unary(MetadataService.method.getClusterMetadata, { clientId }, call), 'cluster metadata'),
    );
    metadata.noteCluster(response.clusterId);
    return response;
  }

  /** Returns every registered broker, including fenced ones. */
  brokers(options: CallBounds = {}): Promise<readonly BrokerMetadata[]> {
    return this.#nodes.brokers(options);
  }

  /**
   * Resolves a position to an offset, in every partition of a topic or in the given partitions.
   *
   * @throws TOPIC_NOT_FOUND or PARTITION_NOT_FOUND.
   * @example
   * const ends = await client.admin.listOffsets('orders', 'latest');
   */
  listOffsets(
    target: string | readonly PartitionRef[],
    position: Position,
    options: ListOffsetsOptions = {},
  ): Promise<readonly PartitionListing[]> {
    return this.#records.listOffsets(target, position, options);
  }

  /**
   * Permanently deletes the records before the given offsets, and returns each partition's new start offset.
   *
   * @throws OFFSET_OUT_OF_RANGE for an offset past the end of its partition.
   */
  deleteRecords(
    requests: readonly (PartitionRef & { readonly beforeOffset: number })[],
    options: CallBounds = {},
  ): Promise<readonly OffsetListing[]> {
    return this.#records.deleteRecords(requests, options);
  }

  /**
   * Erases one record, or without `offset` all earlier records of the key, in a topic with `erasable: true`. It resolves once
   * the erasure is committed, and the replicas remove the bytes within the topic's `max.compaction.lag.ms`. In a compacted
   * topic, the values that the record has replaced are erased with it. In a queue, it erases the key's jobs.
   * `timeoutMs` applies to each request.
   *
   * @see docs/using/erasing.md
   * @throws INVALID_REQUEST if the key has no record at `offset`, if `ifSubject` did not write it, or if `partition` is needed to tell which is meant.
   * @throws INVALID_CONFIG if the topic is not erasable.
   * @example
   * await client.admin.erase('messages', { key: 'room-7', offset: 1042, partition: 3 });
   */
  erase(topic: string, options: EraseOptions): Promise<void>;
  /**
   * Searches an erasable topic or any queue, and erases all that an end user wrote, or all that has a key prefix. Jobs go with their
   * errors, saved values and results. It can be repeated after any failure. `timeoutMs` applies to each request.
   *
   * A queue's jobs are selected by their key, a prefix of it, or the end user who added them. That needs DELETE on the
   * queue, but not `erasable`. The coordinator reads the queue's records and results once, while the queue keeps
   * running. Jobs that are added meanwhile may stay, so revoke the user's tokens first.
   *
   * - A waiting, delayed or dead job is removed with its error and saved value, and leaves no result.
   * - A running job's handler is aborted as for a cancellation, and nothing that it reports afterward is stored. Other
   *   jobs with its key wait until its lease ends.
   * - A job in the unread backlog never runs. Beyond 50,000 of these, the queue reads its backlog. If one of its limits
   *   prevents that, the remaining jobs are reported as not erased.
   * - A result is removed. For this purpose, a queue that keeps results stores each job's subject and key.
   * - A job's output is erased if its topic is erasable, and counted in `chunkCount`. That reads the stream topic
   *   twice, and waits up to 2 s for running handlers to stop.
   * - A schedule is removed, if its jobs would be selected.
   *
   * A result cannot be matched if its job was read before the queue kept results, or if the key and the subject were
   * too long to keep (833 bytes together). Such results stay, and the erasure reports how many there are and when they
   * expire.
   *
   * Do not put personal data into job IDs. A completed job that had an ID keeps that ID and its key for
   * `queue.deduplication.ms`, or the ID for up to twice that once it has moved to disk. An erased job keeps its ID
   * until the backlog has been read.
   *
   * @see docs/using/erasing.md
   * @example
   * const { count, goneByMs, notErased } = await client.admin.erase('messages', { subject: 'ann' });
   */
  erase(topic: string, options: EraseSelectedOptions): Promise<EraseResult>;
  erase(topic: string, options: EraseOptions | EraseSelectedOptions): Promise<unknown> {
    return this.#records.erase(topic, options);
  }

  /**
   * Says what may still hold the data that was erased, deleted or finished in a topic or queue by `erasedAtMs`, which defaults to now.
   *
   * @see docs/using/erasing.md#when-the-data-is-gone
   */
  erasureStatus(topic: string, options?: CallBounds & { readonly erasedAtMs?: number }): Promise<ErasureStatus> {
    return this.#records.erasureStatus(topic, options);
  }

  /**
   * Verifies a partition on every replica, and replaces each corrupt batch with a copy from another replica or the backup.
   * Without a copy, the batch stays corrupt unless `unsafeLoseRecords` is set. `timeoutMs` applies to each 64 MiB of the log.
   *
   * @see docs/operating/runbooks.md#a-batch-is-corrupt
   * @example
   * const { ranges } = await client.admin.repairPartition({ topic: 'orders', partition: 0 }, { dryRun: true });
   * for (const { startOffset, endOffset, outcome } of ranges) console.log(startOffset, endOffset, outcome);
   */
  repairPartition(target: PartitionRef, options: RepairOptions = {}): Promise<PartitionRepair> {
    return this.#records.repairPartition(target, options);
  }

  /**
   * Makes a call that is safe to retry, for the commands of `fleetmq` that the client has no method for.
   * @internal
   */
  callIdempotent<Input extends DescMessage, Output extends DescMessage>(
    method: DescMethodUnary<Input, Output>,
    request: MessageInitShape<Input>,
    bounds: CallBounds,
  ): Promise<MessageShape<Output>> {
    return this.#deps.metadata.call(bounds, (channel, call) => channel.unary(method, request, call));
  }
}
