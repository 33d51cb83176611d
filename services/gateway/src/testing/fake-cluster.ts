/**
 * A cluster of fake brokers, with a controller that streams the metadata. The metadata can disagree with the actual
 * leaders.
 */
import { AdminService } from '@fleetmq/gen/controller/admin';
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import {
  type BrokerState,
  emptyCluster,
  type MetadataEvent,
  MetadataImage,
  supportedFeatures,
} from '@fleetmq/metadata';
import { snapshotToProto } from '@fleetmq/metadata/wire';
import { type RpcServer, type ServiceRoutes, serviceRoutes, startRpcServer } from '@fleetmq/rpc';
import type { BrokerId, MetadataVersion, TopicId } from '@fleetmq/shared';
import { FakeBroker, notThere } from './fake-broker.ts';
import { FakeLogs, type PartitionId } from './fake-logs.ts';

export class FakeCluster implements AsyncDisposable {
  readonly brokers = new Map<number, FakeBroker>();
  readonly logs = new FakeLogs();
  readonly #image = new MetadataImage();
  readonly #watchers = new Set<() => void>();
  #controller: RpcServer | undefined;
  readonly adminCalls: string[] = [];
  /**
   * While this is set, metadata changes do not reach the gateway. Clear it and call `publish` without events to deliver
   * them.
   */
  isNewsHeld = false;
  /** While this is set, each watch fails with it at its next message. */
  watchError: Error | undefined;
  /** The number of requests for the latest metadata version. */
  versionCalls = 0;

  static async start(brokers = 2): Promise<FakeCluster> {
    const cluster = new FakeCluster();
    for (let brokerId = 1; brokerId <= brokers; brokerId++) {
      const broker = new FakeBroker(brokerId, cluster.logs);
      await broker.open();
      cluster.brokers.set(brokerId, broker);
    }
    cluster.#controller = await startRpcServer({
      listen: { host: '127.0.0.1', port: 0 },
      services: [cluster.#brokerService(), cluster.#adminService()],
    });
    cluster.publish(
      {
        kind: 'cluster-changed',
        cluster: { ...emptyCluster, clusterId: 'fake', features: supportedFeatures },
      },
      ...[...cluster.brokers.values()].map((broker) => brokerEvent(broker)),
    );
    return cluster;
  }

  get controllers(): string {
    return `1@127.0.0.1:${this.#controller?.address.port}`;
  }

  get version(): number {
    return this.#image.version;
  }

  broker(brokerId: number): FakeBroker {
    return this.brokers.get(brokerId) as FakeBroker;
  }

  /** Creates a topic in which `leaders[n]` leads partition n. */
  createTopic(topic: string, leaders: readonly number[], settings: Record<string, string> = {}): void {
    const config = new Map(Object.entries(settings));
    const topicId = (this.#image.version + 1).toString(16).padStart(32, '0') as TopicId;
    for (const [partition, leader] of leaders.entries()) this.logs.setLeader({ topic, partition }, leader);
    this.publish(
      {
        kind: 'topic-changed',
        topic: { topicId, name: topic, config, internal: false, partitionCount: leaders.length },
      },
      ...leaders.map((leader, partition) => partitionEvent(topicId, partition, leader, 1)),
    );
  }

  deleteTopic(topic: string): void {
    const topicId = this.#image.topicByName(topic)?.topicId as TopicId;
    this.publish({ kind: 'topic-removed', topicId });
  }

  /** Transfers leadership to another broker. The metadata is updated immediately, unless `when` is `late`. */
  move(place: PartitionId, leader: number, when: 'at once' | 'late' = 'at once'): void {
    this.logs.move(place, leader);
    if (when === 'at once') this.announce(place);
  }

  /** Publishes a partition's leader, which defaults to the actual one. 0 means no leader. */
  announce(place: PartitionId, leader = this.logs.leaderOf(place)): void {
    const topicId = this.#image.topicByName(place.topic)?.topicId as TopicId;
    const epoch = (this.#image.partition(topicId, place.partition)?.leaderEpoch ?? 0) + 1;
    this.publish(partitionEvent(topicId, place.partition, leader, epoch));
  }

  /** Publishes a broker's state in the metadata. */
  setState(brokerId: number, state: BrokerState): void {
    this.publish(brokerEvent(this.broker(brokerId), state));
  }

  publish(...events: MetadataEvent[]): void {
    this.#image.apply((this.#image.version + 1) as MetadataVersion, events);
    for (const wake of this.#watchers) wake();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.brokers.values()].map((broker) => broker.close()));
    await this.#controller?.close({ drainMs: 0 });
  }

  #brokerService(): ServiceRoutes {
    const others = ControllerBrokerService.methods.filter((method) => method.localName !== 'watchMetadata');
    const typed = {
      ...Object.fromEntries(others.map((method) => [method.localName, notThere])),
      getClusterConfig: () => {
        this.versionCalls++;
        return { metadataVersion: BigInt(this.version) };
      },
      watchMetadata: (_: unknown, { signal }: { signal: AbortSignal }) => this.#watch(signal),
    };
    return serviceRoutes(ControllerBrokerService, {}, typed as never);
  }

  /** Sends full snapshots, from which the gateway computes the changes. */
  async *#watch(signal: AbortSignal) {
    let sent = -1;
    while (!signal.aborted) {
      const { version } = this.#image;
      if (version === sent || this.isNewsHeld) {
        await new Promise<void>((resolve) => {
          const done = (): void => {
            this.#watchers.delete(done);
            resolve();
          };
          this.#watchers.add(done);
          signal.addEventListener('abort', done, { once: true });
        });
        continue;
      }
      if (this.watchError !== undefined) throw this.watchError;
      sent = version;
      yield { version: BigInt(version), term: 1n, leaderId: 1, snapshot: snapshotToProto(this.#image.snapshot()) };
    }
  }

  #adminService(): ServiceRoutes {
    const handlers = AdminService.methods.map((method) => {
      const handler = async (request: { name?: string }) => {
        this.adminCalls.push(method.name);
        if (method.localName !== 'createTopic') return {};
        this.createTopic(request.name ?? '', [1]);
        return { metadataVersion: BigInt(this.version) };
      };
      return [method.localName, handler];
    });
    return serviceRoutes(AdminService, {}, Object.fromEntries(handlers) as never);
  }
}

function brokerEvent(broker: FakeBroker, state: BrokerState = 'active'): MetadataEvent {
  const endpoint = (listener: 'client' | 'internal', port: number) => ({
    listener,
    host: '127.0.0.1',
    port,
    tls: false,
  });
  return {
    kind: 'broker-changed',
    broker: {
      brokerId: broker.brokerId as BrokerId,
      brokerEpoch: 1 as never,
      incarnationId: 'x',
      rackId: '',
      endpoints: [endpoint('client', 7_610), endpoint('internal', broker.port)],
      state,
      diskId: 'd',
      features: new Map(),
    },
  };
}

function partitionEvent(topicId: TopicId, partition: number, leader: number, epoch: number): MetadataEvent {
  const replicas = [1, 2] as BrokerId[];
  const value = { topicId, partition, leaderId: leader, leaderEpoch: epoch, replicas, inSyncReplicas: replicas };
  return { kind: 'partition-changed', partition: { ...value, partitionEpoch: epoch } as never };
}
