/** What clients and browsers use. The validators and the compatibility rules are in `engine/`, which only servers load. */
export { resolvePointer } from './compatibility/json-document.ts';
export type { IdentifiedSchema, SchemaDefinition } from './definition.ts';
export { loadMessageType, pruneProtobuf, reachableMessages } from './descriptors.ts';
export { parseJsonSchema } from './json-document.ts';
export { schemaWarnings } from './json-warnings.ts';
export { Mismatch } from './mismatch.ts';
export { ProtobufCodec, shortestFloat } from './protobuf-codec.ts';
export { afterSchemaId, avroHint, prefixedJson, protobufPayload } from './registry-prefix.ts';
