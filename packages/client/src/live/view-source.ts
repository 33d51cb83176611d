/** Where a view gets its records: a feed of Watch, which also delivers the first page if it can, and History for the other pages. */
import type { Feed, HistoryResponse, PulledMessage } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { type HistoryCursor, pause, subjectHeader, whenAborted } from '@fleetmq/shared';
import { nameRule } from '../options/call-bounds.ts';
import { is, type Rule, timerMsMax } from '../options/check-options.ts';
import { ambientPorts } from '../rpc/ports.ts';
import { withSignal } from '../rpc/signals.ts';
import { bytesOf, type Link, timeOf, toBytes, type Wire } from '../watch/link.ts';
import type { Feeds, Update } from '../watch/watch.ts';
import type { PageRequest } from './view-list.ts';
import type { ViewKeys, ViewOptions } from './view-types.ts';
import { inHistoryOrder } from './window.ts';

export type ViewTarget = Pick<ViewOptions<unknown>, 'topic' | 'onlyKeys'>;

export interface SourceRecord {
  readonly key: string;
  /** Undefined for a tombstone. */
  readonly bytes: Uint8Array | undefined;
  readonly subject: string | undefined;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  /** When it was stored. */
  readonly timeMs: number;
}

export interface SourcePage {
  readonly records: readonly SourceRecord[];
  readonly older?: HistoryCursor | undefined;
  readonly newer: HistoryCursor;
  /** The feed that has delivered this page, if any. It continues at `newer`. */
  readonly feed?: KeyFeed;
}

/** A feed starts at a cursor, or with this many of the newest records. */
interface Start {
  readonly from?: HistoryCursor;
  readonly last?: number;
}

export interface KeyFeed {
  /** It throws CANCELLED after `stop`. */
  readonly updates: AsyncGenerator<Update>;
  readonly stop: () => void;
}

/** The gateway's limit. A far larger selection would fail the request that it shares with other feeds. */
const keysBytesMax = 256 * 1024;

export const keysRule: Rule = is.rule('a list of keys (at most 256 KiB), or a non-empty { prefix }', (keys) =>
  Array.isArray(keys)
    ? is.listOf(nameRule).accepts(keys) && keys.join('').length <= keysBytesMax
    : nameRule.accepts(Object(keys).prefix) && Object.keys(Object(keys)).length === 1,
);

/** A proxy that buffers, or a lack of connections, delays a stream but not History. */
const firstUpdateLateMs = 1_000;

/** Without keys, the page has only `newer`. The signal also ends the page's feed. */
export async function readPage(
  feeds: Feeds,
  topic: string,
  request: PageRequest,
  signal: AbortSignal,
): Promise<SourcePage> {
  const { onlyKeys, limit, perKey, before } = request;
  const fromHistory = (inner: AbortSignal): Promise<SourcePage> => readHistory(feeds.link, topic, request, inner);
  const keyCount = 'prefix' in onlyKeys ? 1 : onlyKeys.length;
  if (perKey || before || !feeds.link.feedsFirstPage?.(keyCount)) return await fromHistory(signal);

  const feed = openFeed(feeds, { topic, onlyKeys }, { last: limit }, signal);
  const fromFeed = async (): Promise<SourcePage> => {
    const { messages, cursor, older }: Update = (await feed.updates.next()).value;
    return { ...pageOf({ messages, newer: cursor, older }), feed };
  };
  let page: SourcePage | undefined;
  try {
    // If the feed is late, History races it. That also reports an outage, through which a feed would wait forever.
    page = await withSignal([signal], (race) => {
      const late = pause(ambientPorts.timers, firstUpdateLateMs, race);
      return Promise.race([fromFeed(), late.then(() => fromHistory(race))]);
    });
    return page;
  } finally {
    if (page?.feed === undefined) feed.stop();
  }
}

async function readHistory(
  link: Link,
  topic: string,
  { onlyKeys, limit, perKey, before: first }: PageRequest,
  signal: AbortSignal,
): Promise<SourcePage> {
  let before = first;
  let records: SourceRecord[] = [];
  for (;;) {
    const request = { topic, ...selectionOf(onlyKeys), limit, perKey, before, asText: link.asText };
    const page = pageOf(await link.call('History', () => request, { signal }));
    if (!perKey) return page;
    records = page.records.concat(records);
    before = page.older;
    if (before === undefined) return { records: newestOfEachKey(records, limit), newer: page.newer };
  }
}

function pageOf({ messages, newer, older }: Wire<HistoryResponse>): SourcePage {
  return {
    records: recordsOf(messages),
    newer: newer as HistoryCursor,
    older: (older || undefined) as HistoryCursor | undefined,
  };
}

export function openFeed(feeds: Feeds, target: ViewTarget, start: Start, signal: AbortSignal): KeyFeed {
  const stopping = new AbortController();
  const stop = (): void => {
    stopListening();
    stopping.abort(signal.reason);
  };
  const stopListening = whenAborted(signal, stop);
  if (signal.aborted) stop();
  return { updates: updatesOf(feeds, target, start, stopping.signal), stop };
}

/** A denied key is left out from then on. Without keys, there is nothing to ask the gateway for. */
async function* updatesOf(
  feeds: Feeds,
  { topic, onlyKeys }: ViewTarget,
  { from, last }: Start,
  signal: AbortSignal,
): AsyncGenerator<Update> {
  let { keys, keyPrefixes } = selectionOf(onlyKeys);
  while (keys?.length === 0 && !signal.aborted) await pause(ambientPorts.timers, timerMsMax, signal);
  for await (const update of feeds.follow(() => ({ topic, keys, keyPrefixes, last }), signal, from, keys)) {
    const denied = new Set(update.deniedKeys);
    if (denied.size > 0) keys = keys?.filter((key) => !denied.has(key));
    yield update;
  }
}

function selectionOf(keys: ViewKeys): Pick<Wire<Feed>, 'keys' | 'keyPrefixes'> {
  return 'prefix' in keys ? { keyPrefixes: [keys.prefix] } : { keys };
}

export function recordsOf(messages: readonly Wire<PulledMessage>[] = []): SourceRecord[] {
  return messages.map(
    ({ key = '', rawKey, text, data, tombstone, headers, partition = 0, offset = 0, time, storeTime }) => ({
      key: rawKey === undefined ? key : new TextDecoder().decode(toBytes(rawKey)),
      bytes: tombstone ? undefined : bytesOf({ text, data }),
      subject: headers?.[subjectHeader],
      partition,
      offset: Number(offset),
      timestampMs: timeOf(time),
      timeMs: timeOf(storeTime),
    }),
  );
}

/** A key can be in several partitions, each of which has returned up to `limit` of its records. */
function newestOfEachKey(records: readonly SourceRecord[], limit: number): SourceRecord[] {
  const counts = new Map<string, number>();
  const newestFirst = inHistoryOrder(records, (record) => record).reverse();
  const kept = newestFirst.filter(({ key }) => {
    const count = counts.get(key) ?? 0;
    counts.set(key, count + 1);
    return count < limit;
  });
  return kept.reverse();
}
