/** Decides whether versions of a schema may be added or deleted. `capacity.ts` limits the cluster's total. */
import {
  effectiveTopicConfig,
  requireSchema,
  type SchemaVersion,
  schemaBytesOf,
  schemaLimits,
  type TopicImage,
} from '@fleetmq/metadata';
import type { Review } from '@fleetmq/schema/jobs';
import { DomainError, LimitExceeded } from '@fleetmq/shared';
import type { AlterSchemas } from '../commands.ts';
import type { MetadataView } from '../view.ts';

export type Finding = Review['findings'][number];

export function incompatible({ name }: TopicImage, findings: readonly Finding[]): DomainError {
  const verb = findings.some(({ kind }) => kind === 'breaking') ? 'breaks' : 'may break';
  const listed = findings.slice(0, 3).map(({ message, version }) => `${message} (compared with version ${version})`);
  if (findings.length > 3) listed.push(`and ${findings.length - 3} more`);
  return new DomainError(
    'SCHEMA_INCOMPATIBLE',
    `the new schema of topic ${name} ${verb} an earlier version: ${listed.join('; ')}`,
  );
}

/** Throws INVALID_REQUEST for an internal topic, and LIMIT_EXCEEDED if the versions do not fit. */
export function planAddSchemas(topic: TopicImage, add: readonly SchemaVersion[]): AlterSchemas {
  const { name, internal, schemas = [] } = topic;
  if (internal) throw new DomainError('INVALID_REQUEST', `${name} is an internal topic, which cannot have a schema`);
  const { versionBytes, topicBytes, topicVersions } = schemaLimits;
  const bytes = schemaBytesOf({ schemas: add });
  const large = add.find(({ content }) => content.length > versionBytes);
  if (large !== undefined) {
    throw overLimit(`the schema has ${large.content.length} bytes, but the limit is ${versionBytes}: split its file`);
  }
  if (schemas.length + add.length > topicVersions || schemaBytesOf(topic) + bytes > topicBytes) {
    throw overLimit(
      `topic ${name} can keep ${topicVersions} schema versions of ${topicBytes} bytes in total: delete old versions`,
    );
  }
  return { ...commandFor(topic), add };
}

/** A `version` of 0 means all. Throws SCHEMA_NOT_FOUND or INVALID_REQUEST. */
export function planDeleteSchema(view: MetadataView, topic: TopicImage, version: number): AlterSchemas {
  requireSchema(topic, version);
  const command = commandFor(topic);
  const remove = version === 0 ? command.expectedVersions : [version];
  if (
    remove.length === command.expectedVersions.length &&
    effectiveTopicConfig(topic, view.cluster, 1).enforcesSchema
  ) {
    const text = `topic ${topic.name} would refuse every record without a schema: set schema.enforce=false first`;
    throw new DomainError('INVALID_REQUEST', text);
  }
  return { ...command, remove };
}

function commandFor({ topicId, schemas = [] }: TopicImage): AlterSchemas {
  return {
    kind: 'alter-schemas',
    topicId,
    expectedVersions: schemas.map(({ version }) => version),
    add: [],
    remove: [],
  };
}

function overLimit(message: string): DomainError {
  return new LimitExceeded(message, { retriable: false });
}
