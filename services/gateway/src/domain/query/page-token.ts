/**
 * A query's page token, which is also the cursor of StreamingService.Subscribe. It holds the offsets that remain in
 * each partition, so any gateway can continue from it. It grants no access, because the caller's rights are checked
 * again. Its layout is `fleetmq.storage.v1.PageToken`.
 */
import { PageTokenField } from '@fleetmq/gen/fields';
import { decodeCursor, encodeCursor } from '@fleetmq/metadata';
import type { TimeRange } from '@fleetmq/query';
import {
  type Checksum,
  DomainError,
  readBytes,
  readUint32,
  readUint53,
  type TopicId,
  visitFields,
  WireReader,
  WireWriter,
} from '@fleetmq/shared';
import type { OffsetRange } from './partition-scan.ts';

/** The parameters that must not change between the request that issues a token and the one that uses it. */
export interface TokenScope {
  /** The name of each topic by its ID. */
  readonly topics: ReadonlyMap<TopicId, string>;
  readonly partitions: readonly number[];
  readonly isBackward: boolean;
  readonly follows: boolean;
}

/** What a query has yet to read. */
export interface Remainder {
  readonly ranges: OffsetRange[];
  readonly times: TimeRange;
  /** For an event feed, the wall-clock time since which its rate limit is unused. */
  readonly unusedSinceMs?: number | undefined;
}

export function encodePageToken(scope: TokenScope, remainder: Remainder, checksum: Checksum): Uint8Array {
  const { ranges, times, unusedSinceMs } = remainder;
  const cursorOf = (side: 'low' | 'high'): Uint8Array =>
    encodeCursor(
      ranges.map((range) => ({ topicId: range.topicId, partition: range.partition, nextOffset: range[side] })),
      checksum,
    );
  const writer = new WireWriter();
  writer.varintField(PageTokenField.fingerprint, fingerprintOf(scope, checksum));
  writer.bytesField(PageTokenField.lows, cursorOf('low'));
  if (!scope.follows) writer.bytesField(PageTokenField.highs, cursorOf('high'));
  const [first] = ranges;
  const writeTime = (field: number, ms: number | undefined): void => {
    if (ms === undefined || first === undefined) return;
    writer.bytesField(field, encodeCursor([{ topicId: first.topicId, partition: 0, nextOffset: ms }], checksum));
  };
  writeTime(PageTokenField.from, times.fromMs);
  writeTime(PageTokenField.unusedSince, unusedSinceMs);
  if (times.untilMs !== undefined) writer.varintField(PageTokenField.until, times.untilMs + 1);
  return writer.finish();
}

/**
 * If the scan follows, `high` is Infinity. `name` is the request field to cite in errors. Throws INVALID_REQUEST if the
 * token is corrupt or belongs to another request.
 */
export function decodePageToken(token: Uint8Array, name: string, scope: TokenScope, checksum: Checksum): Remainder {
  const corrupt = new DomainError('INVALID_REQUEST', `the ${name} is corrupt or not from this call: start without it`);
  let fingerprint = 0;
  let untilMs: number | undefined;
  const cursors = new Map<number, ReturnType<typeof decodeCursor>>();
  try {
    visitFields(new WireReader(token), (field, reader) => {
      if (field === PageTokenField.fingerprint) fingerprint = readUint32(reader, name);
      else if (field === PageTokenField.until) untilMs = readUint53(reader, name) - 1;
      else cursors.set(field, decodeCursor(readBytes(reader, name), checksum));
    });
  } catch {
    throw corrupt;
  }
  const lows = cursors.get(PageTokenField.lows);
  if (lows === undefined) throw corrupt;
  if (fingerprint !== fingerprintOf(scope, checksum)) {
    const cause = 'its topics, partitions, newest_first or follow were different, or a topic has been recreated';
    throw new DomainError('INVALID_REQUEST', `the ${name} belongs to another request: ${cause}`);
  }
  const ranges = lows.map(({ topicId, partition, nextOffset: low }, index) => {
    const topic = scope.topics.get(topicId);
    const high = scope.follows ? Number.POSITIVE_INFINITY : cursors.get(PageTokenField.highs)?.[index]?.nextOffset;
    if (topic === undefined || high === undefined) throw corrupt;
    return { topic, topicId, partition, low, high };
  });
  if (new Set(ranges.map(({ topicId, partition }) => `${topicId}:${partition}`)).size < ranges.length) throw corrupt;
  const timeIn = (field: number): number | undefined => cursors.get(field)?.[0]?.nextOffset;
  const times = { fromMs: timeIn(PageTokenField.from), untilMs };
  return { ranges, times, unusedSinceMs: timeIn(PageTokenField.unusedSince) };
}

function fingerprintOf({ topics, partitions, isBackward, follows }: TokenScope, checksum: Checksum): number {
  const parts = [[...topics.keys()].sort(), partitions.toSorted((left, right) => left - right), isBackward, follows];
  return checksum.crc32(new TextEncoder().encode(JSON.stringify(parts)));
}
