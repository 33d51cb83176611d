/** Shows protobuf values, and JSON with a schema registry's prefix, as plain JSON. Encodes JSON for a protobuf topic. */
import { Mismatch, ProtobufCodec, prefixedJson, protobufPayload } from '@fleetmq/schema';
import type { TopicSchema } from './schemas.ts';

export type DecodedValue =
  | {
      /** JSON on one line. Protobuf's is canonical: its 64-bit integers are strings, so parsing it rounds nothing. */
      readonly json: string;
      /** Whether the value also has fields that the schema does not define, which the JSON leaves out. */
      readonly hasUnknownFields: boolean;
      readonly failure?: undefined;
    }
  | { readonly json?: undefined; readonly failure: string };

export interface ValueCodec {
  decode(value: Uint8Array): DecodedValue;
  /** @throws SCHEMA_VIOLATION, which names the field. */
  encode(json: string): Uint8Array;
}

/** Returns undefined for a JSON Schema, because the values of its topic are JSON already. */
export function valueCodecOf(schema: TopicSchema): ValueCodec | undefined {
  if (schema.format !== 'protobuf') return undefined;
  const codec = new ProtobufCodec(schema);
  return {
    decode(value) {
      try {
        const { message, unknownField } = codec.parse(protobufPayload(value, codec.desc));
        return { json: JSON.stringify(codec.toJson(message)), hasUnknownFields: unknownField !== undefined };
      } catch (error) {
        if (error instanceof Mismatch) return { failure: error.message };
        throw error;
      }
    },
    encode: (json) => codec.encode(json),
  };
}

/** Returns undefined unless the value is JSON with a schema registry's prefix. */
export function decodePrefixedJson(value: Uint8Array): DecodedValue | undefined {
  // Valid JSON has these characters only between its tokens.
  const json = prefixedJson(value)
    ?.replace(/[\t\n\r] */g, '')
    .trim();
  return json === undefined ? undefined : { json, hasUnknownFields: false };
}
