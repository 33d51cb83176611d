/** The fake cluster's metadata and admin services. */
import type { DescService } from '@bufbuild/protobuf';
import { type GetTopicMetadataRequest, MetadataService } from '@fleetmq/gen/client/metadata';
import { AdminService } from '@fleetmq/gen/controller/admin';
import type { ServiceRoutes } from '@fleetmq/rpc';
import { DomainError, errorNumber, releaseVersion } from '@fleetmq/shared';
import type { FakePartition } from './fake-partition.ts';

export interface FakeMetadata {
  readonly topics: Map<string, FakePartition[]>;
  readonly clusterId: string;
  version: bigint;
  /** GetTopicMetadata calls. */
  looks: number;
  /** Where the brokers listen, from broker 1 on. */
  readonly brokers: readonly { readonly host: string; readonly port: number }[];
  addTopic(name: string, partitions: number): void;
}

export function metadataRoutes(cluster: FakeMetadata): ServiceRoutes {
  const brokers = () =>
    cluster.brokers.map(({ host, port }, index) => ({
      broker: { id: String(index + 1) },
      endpoints: [{ listener: 'client', host, port }],
      state: 2,
    }));
  const typed = {
    getTopicMetadata: ({ topics, clusterId, minMetadataVersion }: GetTopicMetadataRequest) => {
      cluster.looks++;
      const isOurs = clusterId === '' || clusterId === cluster.clusterId;
      if (isOurs && minMetadataVersion > cluster.version) throw new DomainError('NOT_AVAILABLE', 'not yet');
      const results = topics.map((name) => topicResult(cluster, name));
      return { topics: results, brokers: brokers(), metadataVersion: cluster.version, clusterId: cluster.clusterId };
    },
    listTopics: () => ({
      topics: [...cluster.topics].map(([name, partitions]) => ({ name, partitionCount: partitions.length })),
      metadataVersion: cluster.version,
    }),
    getBrokerList: () => ({ brokers: brokers(), metadataVersion: cluster.version }),
    getClusterMetadata: () => ({
      clusterId: cluster.clusterId,
      metadataVersion: cluster.version,
      serverVersion: releaseVersion,
    }),
  };
  return mount(MetadataService, typed, []);
}

export function adminRoutes(cluster: FakeMetadata): ServiceRoutes {
  const typed = {
    createTopic: ({ name, partitionCount }: { name: string; partitionCount: number }) => {
      if (cluster.topics.has(name)) throw new DomainError('TOPIC_ALREADY_EXISTS', `topic ${name} exists`);
      cluster.addTopic(name, partitionCount || 1);
      return { topic: { name, partitions: [] }, metadataVersion: cluster.version };
    },
    deleteTopic: ({ name }: { name: string }) => {
      if (!cluster.topics.delete(name)) throw new DomainError('TOPIC_NOT_FOUND', `there is no topic ${name}`);
      return { metadataVersion: ++cluster.version };
    },
    describeTopic: ({ name }: { name: string }) => {
      if (!cluster.topics.has(name)) throw new DomainError('TOPIC_NOT_FOUND', `there is no topic ${name}`);
      return { topic: { name }, config: [{ name: 'retention.ms', value: '1', source: 1 }] };
    },
  };
  return mount(AdminService, typed, []);
}

function topicResult({ topics }: FakeMetadata, name: string): object {
  const partitions = topics.get(name);
  if (partitions === undefined)
    return { name, errorCode: errorNumber('TOPIC_NOT_FOUND'), errorMessage: 'no such topic' };
  const made = partitions.map(({ leaderId, leaderEpoch }, partition) => ({ partition, leaderId, leaderEpoch }));
  return {
    name,
    topic: { name, topicId: 'f'.repeat(32), partitions: made, deleteRetentionMs: 86_400_000n },
  };
}

/** Mounts a service whose methods without a handler return UNIMPLEMENTED. */
export function mount(service: DescService, typed: object, raw: ServiceRoutes['raw']): ServiceRoutes {
  const unimplemented = () => {
    throw new DomainError('UNIMPLEMENTED', 'the fake does not have this');
  };
  const served = new Set(raw.map(({ method }) => method.localName));
  const rest = service.methods
    .filter(({ localName }) => !served.has(localName))
    .map(({ localName }) => [localName, unimplemented]);
  return { service, typed: { ...Object.fromEntries(rest), ...typed } as ServiceRoutes['typed'], raw };
}
