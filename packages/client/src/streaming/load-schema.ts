/** What a protobuf schema means for reading CSV: its fields decide which columns are text or boolean, whatever the cells look like. */
import { ScalarType } from '@bufbuild/protobuf';
import { isWrapperDesc } from '@bufbuild/protobuf/wkt';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { SchemaFormat } from '@fleetmq/gen/common/schema';
import { loadMessageType, type SchemaDefinition } from '@fleetmq/schema';
import type { CallBounds } from '../metadata.ts';
import type { ProducerDeps } from '../producer/producer.ts';
import { checkBody } from '../rpc/errors.ts';

/** By column name. */
export type FieldReadings = ReadonlyMap<string, 'text' | 'boolean'>;

export function readingsOf(schema: Omit<SchemaDefinition, 'format'>): FieldReadings {
  const readings = new Map<string, 'text' | 'boolean'>();
  for (const { name, jsonName, scalar, message } of loadMessageType(schema).desc.fields) {
    const type = message !== undefined && isWrapperDesc(message) ? message.fields[0].scalar : scalar;
    if (type !== ScalarType.STRING && type !== ScalarType.BYTES && type !== ScalarType.BOOL) continue;
    for (const column of [name, jsonName]) readings.set(column, type === ScalarType.BOOL ? 'boolean' : 'text');
  }
  return readings;
}

/** Returns undefined unless the topic has a protobuf schema. It lists the topic first, because older servers lack GetSchema. */
export function fetchReadings(
  { metadata, clientId }: Pick<ProducerDeps, 'metadata' | 'clientId'>,
  name: string,
  bounds: CallBounds,
): Promise<FieldReadings | undefined> {
  const { listTopics, getSchema } = MetadataService.method;
  return metadata.call(bounds, async (channel, call) => {
    const listed = await channel.unary(listTopics, { clientId, prefix: name, pageSize: 1 }, call);
    const [topic] = checkBody(listed, 'list topics').topics;
    if (topic?.name !== name || topic.schema?.definition?.format !== SchemaFormat.PROTOBUF) return undefined;
    const { schema } = checkBody(await channel.unary(getSchema, { clientId, name }, call), `schema of ${name}`);
    return schema?.definition && readingsOf(schema.definition);
  });
}
