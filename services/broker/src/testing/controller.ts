/**
 * A controller for broker tests, on a real socket. It serves registrations, heartbeats, the metadata watch, ISR changes
 * and producer IDs by the same rules as the real one. It never acts on its own: tests create the topics and elect the
 * leaders.
 */
import { create } from '@bufbuild/protobuf';
import {
  BrokerReplicationService,
  GetISRResponseSchema,
  TransferLeadershipResponseSchema,
  type UpdateISRRequest,
  UpdateISRResponseSchema,
} from '@fleetmq/gen/broker/replication';
import type { ErrorCode } from '@fleetmq/gen/common/errors';
import {
  AllocateProducerIdsResponseSchema,
  BrokerHeartbeatResponseSchema,
  ControllerBrokerService,
  GetClusterConfigResponseSchema,
  RegisterBrokerResponseSchema,
  type WatchMetadataResponse,
  WatchMetadataResponseSchema,
} from '@fleetmq/gen/controller/cluster';
import {
  type BrokerImage,
  emptyCluster,
  type MetadataEvent,
  MetadataImage,
  type PartitionImage,
  type PartitionMove,
  supportedFeatures,
  type TopicImage,
} from '@fleetmq/metadata';
import { endpointFromProto, eventToProto, partitionToProto, snapshotToProto } from '@fleetmq/metadata/wire';
import { type RpcServer, startRpcServer, typedRoutes } from '@fleetmq/rpc';
import {
  type BrokerEpoch,
  type BrokerId,
  DomainError,
  errorNumber,
  type LeaderEpoch,
  type MetadataVersion,
  type PartitionEpoch,
  type PartitionId,
  type TopicId,
} from '@fleetmq/shared';

const clusterId = 'c'.repeat(32);

export class TestController implements AsyncDisposable {
  readonly image = new MetadataImage();
  readonly heartbeats = new Map<number, { failed: readonly { topicId: string; partition: number }[] }>();
  readonly registrations: { brokerId: number; clean: boolean; previousEpoch: bigint }[] = [];
  /** Called before each UpdateISR is handled, so that tests can lose or reject the response. */
  onUpdateIsr: ((request: UpdateISRRequest) => void) | undefined;
  /** The brokers that must stay fenced. */
  readonly keptFenced = new Set<number>();
  /** Brokers that an operator has drained. */
  readonly drained = new Set<number>();
  /** The brokers that receive no metadata changes until they restart their watch. */
  readonly deaf = new Set<number>();
  readonly #watchers = new Set<(message: WatchMetadataResponse) => void>();
  /** Events that `together` has not sent yet. */
  #unsent: MetadataEvent[] | undefined;
  #server: RpcServer | undefined;
  #version = 0;
  #nextProducerId = 1n;

  static async start(): Promise<TestController> {
    const controller = new TestController();
    controller.#apply([
      {
        kind: 'cluster-changed',
        cluster: { ...emptyCluster, clusterId, features: supportedFeatures },
      },
    ]);
    await controller.#listen();
    return controller;
  }

  get address(): string {
    const { host, port } = (this.#server as RpcServer).address;
    return `${host}:${port}`;
  }

  /** Creates a topic whose partitions all have these replicas, with the first as the leader. */
  createTopic(
    name: string,
    replicas: readonly number[],
    options: { readonly partitions?: number; readonly config?: Record<string, string> } = {},
  ): TopicImage {
    const { partitions = 1, config = {} } = options;
    const topicId = Buffer.from(name.padEnd(16, '.').slice(0, 16)).toString('hex') as TopicId;
    const topic: TopicImage = {
      topicId,
      name,
      config: new Map(Object.entries(config)),
      internal: false,
      partitionCount: partitions,
    };
    const ids = replicas as readonly BrokerId[];
    this.#apply([
      { kind: 'topic-changed', topic },
      ...Array.from(
        { length: partitions },
        (_, number): MetadataEvent => ({
          kind: 'partition-changed',
          partition: {
            topicId,
            partition: number as PartitionId,
            leaderId: ids[0] as BrokerId,
            leaderEpoch: 1 as LeaderEpoch,
            replicas: ids,
            inSyncReplicas: ids,
            partitionEpoch: 1 as PartitionEpoch,
          },
        }),
      ),
    ]);
    return topic;
  }

  deleteTopic(topicId: TopicId): void {
    this.#apply([{ kind: 'topic-removed', topicId }]);
  }

  setConfig(topic: TopicImage, config: Record<string, string>): void {
    this.#apply([{ kind: 'topic-changed', topic: { ...topic, config: new Map(Object.entries(config)) } }]);
  }

  partition(topicId: TopicId, number = 0): PartitionImage {
    const partition = this.image.partition(topicId, number);
    if (partition === undefined) throw new Error(`no partition ${number} of ${topicId}`);
    return partition;
  }

  /** Changes a partition. It increments the partition epoch, and the leader epoch if the leader changes. */
  change(
    topicId: TopicId,
    change: Partial<Pick<PartitionImage, 'leaderId' | 'inSyncReplicas' | 'replicas'>> & {
      readonly move?: PartitionMove | undefined;
    },
  ): void {
    const before = this.partition(topicId);
    const { move, ...rest } = { ...before, ...change };
    const isSameLeader = change.leaderId === undefined || change.leaderId === before.leaderId;
    this.#apply([
      {
        kind: 'partition-changed',
        partition: {
          ...rest,
          ...(move === undefined ? {} : { move }),
          leaderEpoch: (before.leaderEpoch + (isSameLeader ? 0 : 1)) as LeaderEpoch,
          partitionEpoch: (before.partitionEpoch + 1) as PartitionEpoch,
        },
      },
    ]);
  }

  /** Starts a new epoch with the same leader, unless another replica is in sync. */
  #renewEpoch({ topicId, partition: number }: { readonly topicId: string; readonly partition: number }): void {
    const before = this.partition(topicId as TopicId, number);
    if (before.inSyncReplicas.length > 1) return;
    const leaderEpoch = (before.leaderEpoch + 1) as LeaderEpoch;
    const partitionEpoch = (before.partitionEpoch + 1) as PartitionEpoch;
    this.#apply([{ kind: 'partition-changed', partition: { ...before, leaderEpoch, partitionEpoch } }]);
  }

  elect(topicId: TopicId, leaderId: number, inSyncReplicas?: readonly number[]): void {
    const isr = inSyncReplicas === undefined ? {} : { inSyncReplicas: inSyncReplicas as readonly BrokerId[] };
    this.change(topicId, { leaderId: leaderId as BrokerId, ...isr });
  }

  /** Delivers the changes in one message, as when a broker catches up on what it has missed. */
  together(changes: () => void): void {
    const events: MetadataEvent[] = [];
    this.#unsent = events;
    changes();
    this.#unsent = undefined;
    this.#send(events);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server?.close({ drainMs: 0 });
  }

  #apply(events: readonly MetadataEvent[]): void {
    this.image.apply(++this.#version as MetadataVersion, events);
    if (this.#unsent === undefined) this.#send(events);
    else this.#unsent.push(...events);
  }

  #send(events: readonly MetadataEvent[]): void {
    const message = create(WatchMetadataResponseSchema, {
      version: BigInt(this.#version),
      term: 1n,
      leaderId: 1,
      events: events.map(eventToProto),
    });
    for (const send of this.#watchers) send(message);
  }

  #changeBroker(broker: BrokerImage): void {
    this.#apply([{ kind: 'broker-changed', broker }]);
  }

  async #listen(): Promise<void> {
    const refuse = (): never => {
      throw new DomainError('UNIMPLEMENTED', 'not in tests');
    };
    const cluster = typedRoutes(ControllerBrokerService, {
      registerBroker: (request) => {
        const { brokerId, incarnationId, rackId, diskId } = request;
        const { cleanShutdown: clean, previousBrokerEpoch: previousEpoch } = request;
        this.registrations.push({ brokerId, clean, previousEpoch });
        const known = this.image.broker(brokerId as BrokerId);
        if (known?.incarnationId !== incarnationId) {
          this.#changeBroker({
            brokerId: brokerId as BrokerId,
            brokerEpoch: (this.#version + 1) as BrokerEpoch,
            incarnationId,
            rackId,
            diskId,
            endpoints: request.endpoints.map(endpointFromProto),
            state: 'fenced',
            features: new Map(),
          });
        }
        const { brokerEpoch } = this.image.broker(brokerId as BrokerId) as BrokerImage;
        return create(RegisterBrokerResponseSchema, {
          clusterId,
          brokerEpoch: BigInt(brokerEpoch),
          metadataVersion: BigInt(this.#version),
          heartbeatInterval: { nanos: 50_000_000 },
        });
      },
      heartbeatBroker: (request) => {
        const broker = this.image.broker(request.brokerId as BrokerId);
        if (broker === undefined || BigInt(broker.brokerEpoch) !== request.brokerEpoch) {
          throw new DomainError('STALE_BROKER_EPOCH', `registration ${request.brokerEpoch} is not the newest`);
        }
        this.heartbeats.set(request.brokerId, { failed: request.failedPartitions });
        for (const failed of request.failedPartitions) if (failed.needsNewEpoch) this.#renewEpoch(failed);
        const caughtUp = request.metadataVersion >= request.brokerEpoch;
        const fenced = !caughtUp || this.keptFenced.has(request.brokerId);
        const state = fenced ? 'fenced' : this.drained.has(request.brokerId) ? 'draining' : 'active';
        if (broker.state !== state) this.#changeBroker({ ...broker, state });
        return create(BrokerHeartbeatResponseSchema, {
          fenced,
          caughtUp,
          mayShutDown: request.wantShutDown,
          metadataVersion: BigInt(this.#version),
        });
      },
      watchMetadata: ({ watcher }, { signal }) => this.#watch(watcher, signal),
      allocateProducerIds: ({ count }) => {
        const firstProducerId = this.#nextProducerId;
        this.#nextProducerId += BigInt(count);
        return create(AllocateProducerIdsResponseSchema, { firstProducerId, count });
      },
      unregisterBroker: refuse,
      revokeSession: refuse,
      revokeSubject: refuse,
      restoreMetadata: refuse,
      finishRestore: refuse,
      alterRemoteLog: refuse,
      createPartitions: refuse,
      deletePartitions: refuse,
      reassignPartitions: refuse,
      updateClusterConfig: refuse,
      getClusterConfig: () => create(GetClusterConfigResponseSchema, { metadataVersion: BigInt(this.#version) }),
    });
    const replication = typedRoutes(BrokerReplicationService, {
      updateISR: (request) => this.#updateIsr(request),
      transferLeadership: ({ topicPartition, targetId }) => {
        const topic = this.image.topicByName(topicPartition?.topic ?? '') as TopicImage;
        this.elect(topic.topicId, targetId);
        const partition = partitionToProto(this.partition(topic.topicId));
        return create(TransferLeadershipResponseSchema, { partition });
      },
      replicateData: refuse,
      replicateStream: refuse,
      sendHeartbeat: refuse,
      getLeaderEpoch: refuse,
      getISR: ({ topicPartition }) => {
        const { topicId } = this.image.topicByName(topicPartition?.topic ?? '') as TopicImage;
        const partition = this.partition(topicId, topicPartition?.partition);
        const { replicas, inSyncReplicas } = partition;
        return create(GetISRResponseSchema, {
          partition: partitionToProto(partition),
          replicas: replicas.map((brokerId) => ({ brokerId, inSync: inSyncReplicas.includes(brokerId) })),
        });
      },
    });
    this.#server = await startRpcServer({
      listen: { host: '127.0.0.1', port: 0 },
      services: [cluster, replication],
    });
  }

  #updateIsr(request: UpdateISRRequest) {
    this.onUpdateIsr?.(request);
    const partition = this.partition(request.topicId as TopicId, request.partition);
    const isCurrent =
      request.leaderEpoch === partition.leaderEpoch &&
      request.partitionEpoch === partition.partitionEpoch &&
      request.brokerId === partition.leaderId;
    const isLive = request.inSyncReplicas.every(
      ({ brokerId, brokerEpoch }) => BigInt(this.image.broker(brokerId as BrokerId)?.brokerEpoch ?? 0) === brokerEpoch,
    );
    if (isCurrent && isLive) {
      const inSyncReplicas = request.inSyncReplicas.map(({ brokerId }) => brokerId as BrokerId);
      this.change(partition.topicId, { inSyncReplicas });
    }
    return create(UpdateISRResponseSchema, {
      errorCode: (isCurrent && isLive ? 0 : errorNumber(isCurrent ? 'STALE_BROKER_EPOCH' : 'STALE_EPOCH')) as ErrorCode,
      partition: partitionToProto(this.partition(partition.topicId, request.partition)),
    });
  }

  async *#watch(watcher: string, signal: AbortSignal): AsyncGenerator<WatchMetadataResponse, void> {
    const queue: WatchMetadataResponse[] = [
      create(WatchMetadataResponseSchema, {
        version: BigInt(this.#version),
        term: 1n,
        leaderId: 1,
        snapshot: snapshotToProto(this.image.snapshot()),
      }),
    ];
    let wake = (): void => undefined;
    const send = (message: WatchMetadataResponse): void => {
      if ([...this.deaf].some((id) => watcher === `broker-${id}`)) return;
      queue.push(message);
      wake();
    };
    this.#watchers.add(send);
    signal.addEventListener('abort', () => wake(), { once: true });
    try {
      while (!signal.aborted) {
        const message = queue.shift();
        if (message !== undefined) yield message;
        else {
          await new Promise<void>((resolve) => {
            wake = resolve;
          });
        }
      }
    } finally {
      this.#watchers.delete(send);
    }
  }
}
