/** The page's source for views: a feed of Watch, which also delivers the first page if it can, and History for the other pages. */
import type { Feed, HistoryResponse, PulledMessage } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { DomainError, type HistoryCursor, pause, subjectHeader, whenAborted } from '@fleetmq/shared';
import type { PageRequest } from '../live/view-list.ts';
import {
  keysBytesMax,
  type SourceFeed,
  type SourceListener,
  type SourcePage,
  type SourceRecord,
  type ViewSource,
  type ViewTarget,
} from '../live/view-source.ts';
import type { ViewKeys } from '../live/view-types.ts';
import { inHistoryOrder } from '../live/window.ts';
import { checkArgument, nameRule } from '../options/call-bounds.ts';
import { is, timerMsMax } from '../options/check-options.ts';
import { ambientPorts } from '../rpc/ports.ts';
import { withSignal } from '../rpc/signals.ts';
import type { Calls } from './calls.ts';
import { bytesOf, fromBase64, type Json, timeOf } from './json.ts';
import type { Tokens } from './tokens.ts';
import type { Update, Watch } from './watch.ts';

/** A feed starts at a cursor, or with this many of the newest records. */
interface Start {
  readonly from?: HistoryCursor;
  readonly last?: number;
}

interface KeyFeed {
  /** It throws CANCELLED after `stop`. */
  readonly updates: AsyncGenerator<Update>;
  readonly stop: () => void;
}

const keysRule = is.rule('a list of keys (at most 256 KiB), or a non-empty { prefix }', (keys) =>
  Array.isArray(keys)
    ? is.listOf(nameRule).accepts(keys) && keys.join('').length <= keysBytesMax
    : nameRule.accepts(Object(keys).prefix) && Object.keys(Object(keys)).length === 1,
);

/** A proxy that buffers, or a lack of connections, delays a stream but not History. */
const firstUpdateLateMs = 1_000;

export function watchSource(calls: Calls, watch: Watch): ViewSource {
  return {
    check({ onlyKeys, key }) {
      checkArgument('onlyKeys', onlyKeys, keysRule);
      if (key !== undefined)
        throw new DomainError('INVALID_REQUEST', "the page's client has only text keys: remove the option key");
    },
    readPage(target, request, signal) {
      const fromHistory = (inner: AbortSignal): Promise<SourcePage> => readHistory(calls, target, request, inner);
      if (!canFeedRead(request, calls.tokens)) return fromHistory(signal);
      return readFirstPage(createFeed(watch, target, { last: request.limit }, signal), fromHistory, signal);
    },
    open: (target, from, listener, signal) => deliver(createFeed(watch, target, { from }, signal), from, listener),
  };
}

/** If the feed is late, History races it. That also reports an outage, through which a feed would wait forever. */
async function readFirstPage(
  feed: KeyFeed,
  fromHistory: (signal: AbortSignal) => Promise<SourcePage>,
  signal: AbortSignal,
): Promise<SourcePage> {
  const fromFeed = async (): Promise<SourcePage> => {
    const { messages, cursor, older }: Update = (await feed.updates.next()).value;
    const continueFeed = (listener: SourceListener): SourceFeed => deliver(feed, cursor as HistoryCursor, listener);
    return { ...pageOf({ messages, newer: cursor, older }), continueFeed };
  };
  let page: SourcePage | undefined;
  try {
    page = await withSignal([signal], (race) => {
      const late = pause(ambientPorts.timers, firstUpdateLateMs, race);
      return Promise.race([fromFeed(), late.then(() => fromHistory(race))]);
    });
    return page;
  } finally {
    if (page?.continueFeed === undefined) feed.stop();
  }
}

function deliver(feed: KeyFeed, from: HistoryCursor, listener: SourceListener): SourceFeed {
  let cursor = from;
  let isStopped = false;
  const read = async (): Promise<void> => {
    for await (const update of feed.updates) {
      cursor = update.cursor as HistoryCursor;
      report(update, listener);
    }
  };
  const stop = (): HistoryCursor => {
    isStopped = true;
    feed.stop();
    return cursor;
  };
  const done = read().catch((error: unknown) => {
    if (!isStopped) throw error;
  });
  return { done, stop };
}

/**
 * Memberships can deny some of several keys. A feed names those only in its second update, so the view would become ready without
 * its `deniedKeys`.
 */
function canFeedRead({ onlyKeys, perKey, before }: PageRequest, tokens: Tokens): boolean {
  if (perKey || before !== undefined) return false;
  if ('prefix' in onlyKeys) return true;
  return tokens.mayHaveMemberships ? onlyKeys.length === 1 : onlyKeys.length > 0;
}

async function readHistory(
  calls: Calls,
  { topic }: ViewTarget,
  { onlyKeys, limit, perKey, before: first }: PageRequest,
  signal: AbortSignal,
): Promise<SourcePage> {
  let before = first;
  let records: SourceRecord[] = [];
  for (;;) {
    const request = { topic, ...selectionOf(onlyKeys), limit, perKey, before, asText: true };
    const page = pageOf(await calls.call('History', () => request, { signal }));
    if (!perKey) return page;
    records = page.records.concat(records);
    before = page.older;
    if (before === undefined) return { records: newestOfEachKey(records, limit), newer: page.newer };
  }
}

function pageOf({ messages, newer, older }: Json<HistoryResponse>): SourcePage {
  return {
    records: recordsOf(messages),
    newer: newer as HistoryCursor,
    older: (older || undefined) as HistoryCursor | undefined,
  };
}

function createFeed(watch: Watch, target: ViewTarget, start: Start, signal: AbortSignal): KeyFeed {
  const stopping = new AbortController();
  const stop = (): void => {
    stopListening();
    stopping.abort(signal.reason);
  };
  const stopListening = whenAborted(signal, stop);
  if (signal.aborted) stop();
  return { updates: updatesOf(watch, target, start, stopping.signal), stop };
}

/** A denied key is left out from then on. Without keys, there is nothing to ask the gateway for. */
async function* updatesOf(
  watch: Watch,
  { topic, onlyKeys }: ViewTarget,
  { from, last }: Start,
  signal: AbortSignal,
): AsyncGenerator<Update> {
  let { keys, keyPrefixes } = selectionOf(onlyKeys);
  while (keys?.length === 0 && !signal.aborted) await pause(ambientPorts.timers, timerMsMax, signal);
  for await (const update of watch.follow(() => ({ topic, keys, keyPrefixes, last }), signal, from)) {
    const denied = new Set(update.deniedKeys);
    if (denied.size > 0) keys = keys?.filter((key) => !denied.has(key));
    yield update;
  }
}

function report({ messages = [], erasures = [], deniedKeys = [], lag = 0 }: Update, listener: SourceListener): void {
  if (deniedKeys.length > 0) listener.onDenied(deniedKeys);
  if (messages.length > 0) listener.onRecords(recordsOf(messages), lag);
  for (const { key = '', partition = 0, fromOffset = 0, toOffset } of erasures)
    listener.onErase({ key, partition, fromOffset: Number(fromOffset), toOffset: Number(toOffset) });
}

function selectionOf(keys: ViewKeys): Pick<Json<Feed>, 'keys' | 'keyPrefixes'> {
  return 'prefix' in keys ? { keyPrefixes: [keys.prefix] } : { keys };
}

function recordsOf(messages: readonly Json<PulledMessage>[] = []): SourceRecord[] {
  return messages.map(
    ({ key = '', rawKey, text, data, tombstone, headers, partition = 0, offset = 0, time, storeTime }) => ({
      key: rawKey === undefined ? key : new TextDecoder().decode(fromBase64(rawKey)),
      bytes: tombstone ? undefined : bytesOf({ text, data }),
      subject: headers?.[subjectHeader],
      partition,
      offset: Number(offset),
      timestampMs: timeOf(time),
      appendTimeMs: timeOf(storeTime),
    }),
  );
}

/** A key can be in several partitions, each of which has returned up to `limit` of its records. */
function newestOfEachKey(records: readonly SourceRecord[], limit: number): SourceRecord[] {
  const counts = new Map<string, number>();
  const newestFirst = inHistoryOrder(records, (record) => ({ ...record, timeMs: record.appendTimeMs })).reverse();
  const kept = newestFirst.filter(({ key }) => {
    const count = counts.get(key) ?? 0;
    counts.set(key, count + 1);
    return count < limit;
  });
  return kept.reverse();
}
