/** A position between two pages of a topic's history: the topic's ID and an offset in each partition, as text that fits in a URL. */

/** From `client.history()`. Treat it as opaque. It stays valid for as long as the topic exists. */
export type HistoryCursor = `h1.${string}`;

export interface HistoryPosition {
  readonly topicId: string;
  /** For partitions 0, 1 and so on. Partitions that were added later have only newer records. */
  readonly offsets: readonly number[];
  /** Present if a time does not fall between two offsets: that time, and the end of each partition's overlap. */
  readonly overlap?: { readonly timeMs: number; readonly ends: readonly number[] } | undefined;
}

export function isHistoryCursor(value: unknown): value is HistoryCursor {
  return typeof value === 'string' && /^h1\.[\w-]+(\.\d{1,16})+(~\d{1,16}(\.\d{1,16})+)?$/.test(value);
}

export function encodeHistoryCursor(position: HistoryPosition): HistoryCursor {
  const { overlap } = position;
  const head = encodeOffsetCursor(position);
  return overlap ? `${head}~${overlap.timeMs}.${overlap.ends.join('.')}` : head;
}

export function decodeHistoryCursor(cursor: HistoryCursor): HistoryPosition {
  const [head, tail] = cursor.split('~');
  const [timeMs, ...ends] = tail?.split('.').map(Number) ?? [];
  return { ...decodeOffsetCursor(head as HistoryCursor), ...(timeMs !== undefined && { overlap: { timeMs, ends } }) };
}

/** For a cursor without an overlap. A view never starts at a time, so a page downloads only this form. */
export function encodeOffsetCursor({ topicId, offsets }: HistoryPosition): HistoryCursor {
  return `h1.${topicId}.${offsets.join('.')}`;
}

export function decodeOffsetCursor(cursor: HistoryCursor): HistoryPosition {
  const [, topicId = '', ...offsets] = cursor.split('.');
  return { topicId, offsets: offsets.map(Number) };
}
