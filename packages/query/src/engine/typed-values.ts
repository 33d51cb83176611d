/** What a topic's schema means for a query: how `value` is decoded, and which fields it has. */
import { afterSchemaId, type IdentifiedSchema, Mismatch, ProtobufCodec, parseJsonSchema } from '@fleetmq/schema';
import { cachedBySchema } from '@fleetmq/schema/cache';
import { parseJson } from './json.ts';
import { protobufDecoder } from './protobuf-value.ts';
import { type Shape, shapeOfJsonSchema, shapeOfMessage } from './shapes.ts';

export interface TypedValues {
  readonly shape: Shape | undefined;
  /** Throws a Mismatch. */
  readonly decode: (bytes: Uint8Array) => unknown;
}

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

export const typedValuesOf: (schema: IdentifiedSchema) => TypedValues = cachedBySchema((schema) => {
  if (schema.format === 'json-schema')
    return { shape: shapeOfJsonSchema(parseJsonSchema(schema.content)), decode: decodeJson };
  const codec = new ProtobufCodec(schema);
  return { shape: shapeOfMessage(codec.desc), decode: protobufDecoder(codec) };
});

function decodeJson(bytes: Uint8Array): unknown {
  const value = parseJson(utf8.decode(afterSchemaId(bytes) ?? bytes));
  if (value === undefined) throw new Mismatch('', 'is not JSON');
  return value;
}
