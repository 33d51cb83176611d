/** Generates random, valid histories of metadata events for this package's property tests. */
import type {
  BrokerEpoch,
  BrokerId,
  LeaderEpoch,
  MetadataVersion,
  PartitionEpoch,
  PartitionId,
  TopicId,
} from '@fleetmq/shared';
import * as fc from 'fast-check';
import { type BrokerImage, type MetadataEvent, MetadataImage, type PartitionImage, type TopicImage } from '../index.ts';
import type { RemoteLog } from '../remote-log.ts';
import { type SecurityEntry, securityKey } from '../security.ts';

export interface Step {
  readonly version: MetadataVersion;
  readonly events: readonly MetadataEvent[];
}

interface Choice {
  readonly what:
    | 'broker'
    | 'broker-gone'
    | 'topic'
    | 'topic-gone'
    | 'grow'
    | 'partition'
    | 'cluster'
    | 'reassignment'
    | 'reassignment-gone'
    | 'security'
    | 'security-gone'
    | 'nothing';
  readonly which: number;
  readonly value: number;
}

const whats = [
  'broker',
  'broker-gone',
  'topic',
  'topic',
  'topic-gone',
  'grow',
  'partition',
  'partition',
  'cluster',
  'reassignment',
  'reassignment-gone',
  'security',
  'security',
  'security-gone',
  'nothing',
];
const choice = fc.record({
  what: fc.constantFrom(...whats),
  which: fc.nat(7),
  value: fc.nat(1_000),
}) as fc.Arbitrary<Choice>;

/** Steps that can be applied in order to an empty image. Versions increase, and some steps have no events. */
export const histories: fc.Arbitrary<readonly Step[]> = fc.array(choice, { maxLength: 60, size: 'max' }).map(stepsOf);

function stepsOf(choices: readonly Choice[]): readonly Step[] {
  const image = new MetadataImage();
  return choices.map((each, index) => {
    const step = { version: (index + 1) as MetadataVersion, events: eventsOf(image, each, index) };
    image.apply(step.version, step.events);
    return step;
  });
}

function eventsOf(image: MetadataImage, { what, which, value }: Choice, index: number): readonly MetadataEvent[] {
  const topics = image.topics();
  const topic = topics[which % Math.max(1, topics.length)];
  switch (what) {
    case 'broker':
      return [{ kind: 'broker-changed', broker: someBroker(which + 1, value) }];
    case 'broker-gone':
      return [{ kind: 'broker-removed', brokerId: (which + 1) as BrokerId }];
    case 'topic':
      return newTopic(image, `topic-${which}`, index, value);
    case 'topic-gone':
      return topic === undefined ? [] : [{ kind: 'topic-removed', topicId: topic.topicId }];
    case 'grow':
      return topic === undefined || topic.partitionCount > 5 ? [] : grownTopic(topic, value);
    case 'partition':
      return topic === undefined
        ? []
        : [{ kind: 'partition-changed', partition: somePartition(topic.topicId, value % topic.partitionCount, value) }];
    case 'cluster':
      return [
        {
          kind: 'cluster-changed',
          cluster: {
            clusterId: 'c',
            config: new Map([['segment.ms', String(1_000 + value)]]),
            nextProducerId: BigInt(value) << 40n,
            features: new Map([['f', which]]),
            configVersion: value as MetadataVersion,
            ...(value % 2 === 0 && { origin: { restoreId: 'r', clusterId: 'o', timeMs: 7n, automatic: which > 1 } }),
          },
        },
      ];
    case 'reassignment':
      return [
        {
          kind: 'reassignment-changed',
          reassignment: {
            reassignmentId: `r${which}`,
            startedAtMs: value % 3,
            totalPartitions: value,
            donePartitions: value >> 1,
            cancelledPartitions: 0,
            endedAtMs: value % 2,
            ...(value % 3 === 0 ? { bytesPerSecondMax: value + 1 } : {}),
          },
        },
      ];
    case 'reassignment-gone':
      return [{ kind: 'reassignment-removed', reassignmentId: `r${which}` }];
    case 'security':
      return [{ kind: 'security-changed', entry: someSecurityEntry(which, value, index) }];
    case 'security-gone':
      return [{ kind: 'security-removed', key: securityKey(someSecurityEntry(which, value, index)) }];
    case 'nothing':
      return [];
  }
}

function newTopic(image: MetadataImage, name: string, index: number, value: number): readonly MetadataEvent[] {
  const holder = image.topicByName(name);
  const gone: readonly MetadataEvent[] =
    holder === undefined ? [] : [{ kind: 'topic-removed', topicId: holder.topicId }];
  const topicId = index.toString(16).padStart(32, '0') as TopicId;
  const topic: TopicImage = {
    topicId,
    name,
    config: new Map([['retention.ms', String(value)]]),
    internal: value % 5 === 0,
    partitionCount: (value % 3) + 1,
    ...(value % 4 === 0 && { restoredBy: 'r', importPositions: [{ offset: 0 }, { offset: 7, pendingFrom: 0 }] }),
  };
  const partitions = Array.from({ length: topic.partitionCount }, (_, number) => somePartition(topicId, number, value));
  return [
    ...gone,
    { kind: 'topic-changed', topic },
    ...partitions.map((partition): MetadataEvent => ({ kind: 'partition-changed', partition })),
  ];
}

function grownTopic(topic: TopicImage, value: number): readonly MetadataEvent[] {
  return [
    { kind: 'topic-changed', topic: { ...topic, partitionCount: topic.partitionCount + 1 } },
    { kind: 'partition-changed', partition: somePartition(topic.topicId, topic.partitionCount, value) },
  ];
}

export function someBroker(brokerId: number, value: number): BrokerImage {
  return {
    brokerId: brokerId as BrokerId,
    brokerEpoch: value as BrokerEpoch,
    incarnationId: `process-${value}`,
    rackId: value % 2 === 0 ? '' : 'rack',
    endpoints: [
      { listener: 'client', host: `client-${brokerId}`, port: 7610, tls: false },
      { listener: 'internal', host: `internal-${brokerId}`, port: 7611, tls: value % 2 === 0 },
    ],
    state: (['fenced', 'active', 'draining'] as const)[value % 3] as BrokerImage['state'],
    diskId: `disk-${brokerId}`,
    features: new Map([['f', value]]),
    ...(value % 5 === 0 ? { cleanStart: true } : {}),
    ...(value % 5 === 1 ? { drained: true } : {}),
    ...(value % 3 === 0 ? { stopping: true } : {}),
  };
}

export function somePartition(topicId: TopicId, partition: number, value: number): PartitionImage {
  const replicas = [1 + (value % 4), 5 + (value % 3), 8].slice(0, 1 + (value % 3)) as BrokerId[];
  return {
    topicId,
    partition: partition as PartitionId,
    leaderId: value % 7 === 0 ? (0 as BrokerId) : (replicas[0] as BrokerId),
    leaderEpoch: value as LeaderEpoch,
    replicas,
    inSyncReplicas: replicas.slice(0, 1 + (value % 2)),
    partitionEpoch: (value + 1) as PartitionEpoch,
    ...(value % 5 === 3
      ? { uncleanElection: { leaderId: replicas[0] as BrokerId, leaderEpoch: value as LeaderEpoch } }
      : {}),
    ...(value % 3 === 1 ? { remote: remoteLog(value) } : {}),
    ...(value % 6 === 2 ? { eligibleReplicas: replicas.slice(1) } : {}),
    ...(value % 4 === 0
      ? { move: { reassignmentId: 'r', sourceReplicas: replicas.slice(0, 1), targetReplicas: replicas.slice(1) } }
      : {}),
  };
}

function someSecurityEntry(which: number, value: number, index: number): SecurityEntry {
  const bytes = new Uint8Array(32).fill(value);
  const name = `n${which % 2}`;
  const entries: SecurityEntry[] = [
    {
      kind: 'user',
      name,
      iterations: 4_096,
      salt: bytes,
      storedKey: bytes,
      serverKey: bytes,
      version: index,
      ...(value % 2 === 0 && { sha512: { storedKey: bytes, serverKey: bytes } }),
    },
    {
      kind: 'acl',
      principal: 'User:*',
      host: '*',
      operation: 'READ',
      allow: true,
      resourceType: 'topic',
      resourceName: name,
      prefixed: false,
      ...(value % 2 === 1 && { partitions: [0, value] }),
      sequence: index,
    },
    {
      kind: 'quota',
      user: name,
      clientId: '',
      produceBytesPerSecond: value,
      consumeBytesPerSecond: 0,
      requestMsPerSecond: 0.5,
    },
    { kind: 'token-key', keyId: which, secret: bytes, createdAtMs: value },
    { kind: 'revocation', sessionId: name, principal: 'User:a', expiresAtMs: value },
    { kind: 'subject-revocation', principal: 'User:a', subject: name, version: index, expiresAtMs: value },
  ];
  return entries[value % entries.length];
}

function remoteLog(value: number): RemoteLog {
  return {
    revision: value,
    startOffset: 1,
    endOffset: 2 ** 40,
    startBytes: 2,
    endBytes: 3,
    peakTimeMs: 4,
    lastEpoch: 5,
    uncleanEpoch: 6,
    store: 's3://bucket',
    spans: [
      { series: 9, endOffset: 10, producerIdShift: 0n },
      {
        series: 11,
        endOffset: 12,
        producerIdShift: 13n,
        source: { restoreId: 'r', clusterId: 'c', topicId: 't', store: 's' },
      },
      { series: 7, endOffset: 2 ** 40 },
    ],
    transactions: [{ producerId: 2n ** 62n + 1n, producerEpoch: 8, isAborted: true }],
  };
}
