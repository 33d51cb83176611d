/** Shows the values of a protobuf topic as JSON, and encodes JSON for such a topic. */
import { Mismatch, ProtobufCodec } from '@fleetmq/schema';
import type { TopicSchema } from '../admin/schemas.ts';

export type DecodedValue =
  | {
      /** Canonical protobuf JSON on one line. 64-bit integers are strings, so parsing it rounds nothing. */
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
        const { message, unknownField } = codec.parse(value);
        return { json: JSON.stringify(codec.toJson(message)), hasUnknownFields: unknownField !== undefined };
      } catch (error) {
        if (error instanceof Mismatch) return { failure: error.message };
        throw error;
      }
    },
    encode: (json) => codec.encode(json),
  };
}
