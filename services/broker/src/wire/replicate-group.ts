/**
 * The layout that replication requests and responses share: the first item of a group is the message itself, and the
 * others are entries of its `more` field.
 */
import {
  DomainError,
  type FieldTable,
  readField,
  readFields,
  readMessage,
  WireReader,
  type WireWriter,
  writeText,
} from '@fleetmq/shared';

/** The maximum number of requests or responses in one message. */
export const groupSizeMax = 256;

export interface GroupLayout<Item> {
  readonly topicIdField: number;
  readonly moreField: number;
  readonly firstFields: FieldTable<Item>;
  readonly laterFields: FieldTable<Item>;
  /** Returns an item's defaults, including what it inherits from the previous one. */
  readonly defaults: (previous: Item | undefined) => Item;
  /** Writes the fields that are never inherited. */
  readonly write: (writer: WireWriter, item: Item) => void;
}

export function encodeGroup<Item extends { readonly topicId: string }>(
  writer: WireWriter,
  items: readonly Item[],
  layout: GroupLayout<Item>,
): Uint8Array {
  let previous: Item | undefined;
  for (const item of items) {
    const start = previous && writer.beginMessage(layout.moreField);
    if (item.topicId !== previous?.topicId) writeText(writer, layout.topicIdField, item.topicId);
    layout.write(writer, item);
    if (start !== undefined) writer.endMessage(start);
    previous = item;
  }
  return writer.finish();
}

export function decodeGroup<Item>(bytes: Uint8Array, layout: GroupLayout<Item>): Item[] {
  const reader = new WireReader(bytes);
  const first = layout.defaults(undefined);
  const entries: WireReader[] = [];
  while (!reader.done) {
    const field = reader.next();
    if (field === layout.moreField) entries.push(readMessage(reader, 'more'));
    else readField(reader, field, layout.firstFields, first);
    if (entries.length >= groupSizeMax) {
      throw new DomainError('INVALID_REQUEST', `the field "more" has too many entries (limit ${groupSizeMax - 1})`);
    }
  }
  const items = [first];
  for (const entry of entries) items.push(readFields(entry, layout.laterFields, layout.defaults(items.at(-1))));
  return items;
}
