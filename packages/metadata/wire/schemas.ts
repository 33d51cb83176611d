/** Converts the versions of a schema between their messages and the values of the metadata image. */
import { create } from '@bufbuild/protobuf';
import {
  type SchemaDefinition,
  SchemaFormat,
  SchemaVersionSchema,
  type SchemaVersion as VersionMessage,
} from '@fleetmq/gen/common/schema';
import type { SchemaVersion, TopicImage } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';

const formats = { protobuf: SchemaFormat.PROTOBUF, 'json-schema': SchemaFormat.JSON_SCHEMA } as const;

export function schemaToProto({
  version,
  format,
  content,
  message,
  createdAtMs,
  forced,
}: SchemaVersion): VersionMessage {
  const definition = { format: formats[format], content, message };
  return create(SchemaVersionSchema, { version, definition, createdAtMs: BigInt(createdAtMs), forced });
}

/** Leaves out the content. */
export function schemaSummaryToProto(schema: SchemaVersion): VersionMessage {
  return schemaToProto({ ...schema, content: new Uint8Array(0) });
}

export function newestSchemaToProto({ schemas }: TopicImage): VersionMessage | undefined {
  const newest = schemas?.at(-1);
  return newest && schemaSummaryToProto(newest);
}

/** Throws INVALID_REQUEST. */
export function schemaFromProto({ version, definition, createdAtMs, forced }: VersionMessage): SchemaVersion {
  return { version, ...definitionFromProto(definition), createdAtMs: Number(createdAtMs), forced };
}

/** Throws INVALID_REQUEST. The content is copied, because a decoded field is a view of its whole message. */
export function definitionFromProto(
  definition: SchemaDefinition | undefined,
): Pick<SchemaVersion, 'format' | 'content' | 'message'> {
  const format = (['protobuf', 'json-schema'] as const).find((name) => formats[name] === definition?.format);
  if (definition === undefined || format === undefined) {
    throw new DomainError(
      'INVALID_REQUEST',
      'a schema needs a format: SCHEMA_FORMAT_PROTOBUF or SCHEMA_FORMAT_JSON_SCHEMA',
    );
  }
  if (format === 'json-schema' && definition.message !== '') {
    throw new DomainError(
      'INVALID_REQUEST',
      'a message name applies only to a protobuf schema, and this is a JSON Schema',
    );
  }
  return { format, content: new Uint8Array(definition.content), message: definition.message };
}
