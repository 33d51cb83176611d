/** Converts the cluster's metadata to the form in which a backup stores it. */

import { create, equals, toJsonString } from '@bufbuild/protobuf';
import {
  type ArchiveDeletion,
  type ArchiveMetadata,
  ArchiveMetadataSchema,
  ArchiveTopicSchema,
} from '@fleetmq/gen/broker/archive';
import { SecurityEntrySchema } from '@fleetmq/gen/controller/security_state';
import {
  type MetadataSnapshotImage,
  replicationFactorOf,
  type SecurityEntry,
  type SecurityKind,
} from '@fleetmq/metadata';
import { securityEntryFromProto, securityEntryToProto, topicStateMessage } from '@fleetmq/metadata/wire';
import { hasAdministrator } from '@fleetmq/security';

/** A token key would let a reader of the store forge tokens, and revocations mean nothing without the keys. */
const archivedKinds: ReadonlySet<SecurityKind> = new Set(['user', 'acl', 'quota']);

export function archiveMetadata(metadata: MetadataSnapshotImage, deletions: ArchiveDeletion[]): ArchiveMetadata {
  const firsts = metadata.partitions.filter(({ partition }) => partition === 0);
  const factors = new Map(firsts.map((partition) => [partition.topicId, replicationFactorOf(partition)]));
  return create(ArchiveMetadataSchema, {
    topics: metadata.topics
      .filter(({ restoreId }) => restoreId === undefined)
      .map((topic) => ({ state: topicStateMessage(topic), replicationFactor: factors.get(topic.topicId) ?? 1 })),
    clusterConfig: Object.fromEntries(metadata.cluster.config),
    security: (metadata.security ?? [])
      .filter(({ kind }) => archivedKinds.has(kind))
      .map(withoutFormerPasswords)
      .map(securityEntryToProto),
    secured: (metadata.security ?? []).some(({ kind }) => kind === 'token-key'),
    brokerCount: metadata.brokers.length,
    deletions,
  });
}

/** A backup of 0.9.0 or earlier does not say so, but an open cluster rarely has an administrator. */
export function wasSecured({ secured, security }: ArchiveMetadata): boolean {
  if (secured !== undefined) return secured;
  const entries = security.map(securityEntryFromProto);
  const users = entries.flatMap((entry) => (entry.kind === 'user' ? entry.name : []));
  return hasAdministrator(
    users,
    entries.filter((entry) => entry.kind === 'acl'),
  );
}

/** They refer to this cluster's metadata versions, and a restore must not bring back a password that has been revoked. */
function withoutFormerPasswords(entry: SecurityEntry): SecurityEntry {
  if (entry.kind !== 'user') return entry;
  const { former, ...current } = entry;
  return current;
}

/** Compares the topics, the settings and the security entries. */
export function hasSameContent(left: ArchiveMetadata, { topics, clusterConfig, security }: ArchiveMetadata): boolean {
  return equals(ArchiveMetadataSchema, left, { ...left, topics, clusterConfig, security });
}

/** Whether `whole` has every topic, setting and security entry of `part`, unchanged. */
export function hasAllContentOf(whole: ArchiveMetadata, part: ArchiveMetadata): boolean {
  const entriesOf = ({ topics, clusterConfig, security }: ArchiveMetadata): string[] => [
    ...topics.map((topic) => toJsonString(ArchiveTopicSchema, topic)),
    ...Object.entries(clusterConfig).map((entry) => entry.join('=')),
    ...security.map((entry) => toJsonString(SecurityEntrySchema, entry)),
  ];
  const entries = new Set(entriesOf(whole));
  return entriesOf(part).every((entry) => entries.has(entry));
}
