/** Converts the backup's flat messages, whose 64-bit fields are all safe integers, to and from plain values. */
import { create, type DescMessage, type Message, type MessageShape, ScalarType } from '@bufbuild/protobuf';

export type Plain<Shape extends Message> = {
  readonly [Name in Exclude<keyof Shape, keyof Message>]: Shape[Name] extends bigint ? number : Shape[Name];
};

/** Every round converts the position of every partition, so this builds no intermediate objects. */
export function toPlain<Shape extends Message>(message: Shape): Plain<Shape> {
  const plain: Record<string, unknown> = {};
  for (const name of Object.keys(message)) {
    const value = message[name as keyof Shape];
    if (name !== '$typeName' && name !== '$unknown') plain[name] = typeof value === 'bigint' ? Number(value) : value;
  }
  return plain as Plain<Shape>;
}

export function fromPlain<Schema extends DescMessage>(
  schema: Schema,
  plain: Plain<MessageShape<Schema>>,
): MessageShape<Schema> {
  const values: Readonly<Record<string, unknown>> = plain;
  const entries = schema.fields.map(({ localName, scalar }) => {
    return [localName, scalar === ScalarType.UINT64 ? BigInt(values[localName] as number) : values[localName]];
  });
  return create(schema, Object.fromEntries(entries));
}
