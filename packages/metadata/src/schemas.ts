/**
 * The schemas of topics, as the metadata stores them. Every node keeps all of them in memory and a topic's event carries
 * all its versions, which is why their sizes are limited.
 */
import { DomainError } from '@fleetmq/shared';
import type { SchemaVersion, TopicImage } from './values.ts';

const mib = 1024 * 1024;

/** The cluster's limit keeps the events of any one command within one message of the metadata watch. */
export const schemaLimits = {
  versionBytes: mib / 4,
  topicBytes: mib,
  topicVersions: 200,
  clusterBytes: 12 * mib,
} as const;

export function schemaBytesOf({ schemas = [] }: Pick<TopicImage, 'schemas'>): number {
  return schemas.reduce((sum, { content }) => sum + content.length, 0);
}

/** Returns the version that records are decoded and checked with. Its ID identifies its content. */
export function newestSchema(topic: TopicImage | undefined): (SchemaVersion & { readonly id: string }) | undefined {
  const newest = topic?.schemas?.at(-1);
  return newest && { ...newest, id: `${topic?.topicId}/${newest.version}/${newest.createdAtMs}` };
}

/** Returns the newest version if `version` is 0. Throws SCHEMA_NOT_FOUND. */
export function requireSchema({ name, schemas = [] }: TopicImage, version: number): SchemaVersion {
  const found = version === 0 ? schemas.at(-1) : schemas.find((each) => each.version === version);
  if (found !== undefined) return found;
  const others =
    schemas.length === 0 ? '' : ` version ${version}; it has ${schemas.map((each) => each.version).join(', ')}`;
  throw new DomainError('SCHEMA_NOT_FOUND', `topic ${name} has no schema${others}`);
}
