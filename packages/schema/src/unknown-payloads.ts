/**
 * Keeps a message readable although it has an Any whose type the schema lacks, which Protobuf-ES refuses to convert to
 * JSON. The payload is boxed in a BytesValue for the conversion, and so appears as base64.
 */
import { create, createRegistry, isMessage, type JsonValue, type Registry, toBinary } from '@bufbuild/protobuf';
import { isReflectMessage, type ReflectMessage } from '@bufbuild/protobuf/reflect';
import { AnySchema, BytesValueSchema } from '@bufbuild/protobuf/wkt';

/** Only the last segment of a type URL names the type. */
const boxSuffix = `/boxed/${BytesValueSchema.typeName}`;

export function withBox(registry: Registry): Registry {
  return createRegistry(BytesValueSchema, registry);
}

/** Changes the message, and returns whether it had any such payload. */
export function boxUnknownPayloads(parent: ReflectMessage, registry: Registry): boolean {
  const { message } = parent;
  if (isMessage(message, AnySchema)) {
    if (message.typeUrl === '' || registry.getMessage(message.typeUrl.replace(/^.*\//, ''))) return false;
    message.value = toBinary(BytesValueSchema, create(BytesValueSchema, { value: message.value }));
    message.typeUrl += boxSuffix;
    return true;
  }
  const children = parent.fields.flatMap((field) => {
    if (field.message === undefined || !parent.isSet(field)) return [];
    const value = parent.get(field) as ReflectMessage | { values(): Iterable<ReflectMessage> };
    return isReflectMessage(value) ? [value] : [...value.values()];
  });
  return children.map((child) => boxUnknownPayloads(child, registry)).includes(true);
}

export function restoreTypeUrls(json: JsonValue): JsonValue {
  return JSON.parse(JSON.stringify(json), (key, value) =>
    key === '@type' && String(value).endsWith(boxSuffix) ? value.slice(0, -boxSuffix.length) : value,
  );
}
