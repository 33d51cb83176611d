/**
 * What a schema means for reading CSV: its fields decide which columns are text or boolean, whatever the cells look
 * like.
 */
import { ScalarType } from '@bufbuild/protobuf';
import { isWrapperDesc } from '@bufbuild/protobuf/wkt';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { SchemaFormat } from '@fleetmq/gen/common/schema';
import { loadMessageType, parseJsonSchema, resolvePointer, type SchemaDefinition } from '@fleetmq/schema';
import type { CallBounds } from '../options/call-bounds.ts';
import type { ProducerDeps } from '../producer/deps.ts';
import { checkBody } from '../rpc/errors.ts';

export interface FieldReading {
  /** Undefined if the cells decide. */
  readonly reading: 'text' | 'boolean' | undefined;
  /** Whether the field cannot be null, so that a missing value is left out of the record. */
  readonly omitsNull: boolean;
}

/** By column name. */
export type FieldReadings = ReadonlyMap<string, FieldReading>;

export function readingsOf(schema: SchemaDefinition): FieldReadings {
  return schema.format === 'protobuf' ? protobufReadings(schema) : jsonReadings(parseJsonSchema(schema.content));
}

function protobufReadings(schema: SchemaDefinition): FieldReadings {
  const readings = new Map<string, FieldReading>();
  for (const { name, jsonName, scalar, message } of loadMessageType(schema).desc.fields) {
    const type = message !== undefined && isWrapperDesc(message) ? message.fields[0].scalar : scalar;
    if (type !== ScalarType.STRING && type !== ScalarType.BYTES && type !== ScalarType.BOOL) continue;
    const reading = type === ScalarType.BOOL ? 'boolean' : 'text';
    for (const column of [name, jsonName]) readings.set(column, { reading, omitsNull: false });
  }
  return readings;
}

function jsonReadings(root: unknown): FieldReadings {
  const follow = (schema: unknown) => Object(resolvePointer(root, Object(schema).$ref) ?? schema);
  const readings = new Map<string, FieldReading>();
  for (const [name, property] of Object.entries(follow(root).properties ?? {})) {
    const branches: unknown[] = follow(property).anyOf ?? follow(property).oneOf ?? [property];
    const types = new Set(branches.map(follow).flatMap(({ type, nullable }) => [type, nullable ? 'null' : []].flat(2)));
    if (types.has(undefined)) continue;
    const omitsNull = !types.delete('null');
    const only = types.size === 1 ? [...types][0] : undefined;
    readings.set(name, { reading: only === 'string' ? 'text' : only === 'boolean' ? only : undefined, omitsNull });
  }
  return readings;
}

/** Returns undefined unless the topic has a schema. */
export function fetchReadings(
  { metadata, clientId }: Pick<ProducerDeps, 'metadata' | 'clientId'>,
  name: string,
  bounds: CallBounds,
): Promise<FieldReadings | undefined> {
  const { listTopics, getSchema } = MetadataService.method;
  return metadata.call(bounds, async (channel, call) => {
    const listed = await channel.unary(listTopics, { clientId, prefix: name, pageSize: 1 }, call);
    const [topic] = checkBody(listed, 'list topics').topics;
    if (topic?.name !== name || topic.schema === undefined) return undefined;
    const { schema } = checkBody(await channel.unary(getSchema, { clientId, name }, call), `schema of ${name}`);
    const format = schema?.definition?.format === SchemaFormat.PROTOBUF ? 'protobuf' : 'json-schema';
    return schema?.definition && readingsOf({ ...schema.definition, format });
  });
}
