/** The page's source for views: History and a feed of Watch. */
import type { Feed, PulledMessage } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { DomainError, pause } from '@fleetmq/shared';
import { type HistoryCursor, subjectHeader } from '@fleetmq/shared/internal';
import {
  keysBytesMax,
  type SourceListener,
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
import type { Update, Watch } from './watch.ts';

const keysRule = is.rule('a list of keys (at most 256 KiB), or { prefix }', (keys) =>
  Array.isArray(keys)
    ? is.listOf(nameRule).accepts(keys) && keys.join('').length <= keysBytesMax
    : nameRule.accepts(Object(keys).prefix),
);

export function watchSource(calls: Calls, watch: Watch): ViewSource {
  return {
    check({ onlyKeys, key }) {
      checkArgument('onlyKeys', onlyKeys, keysRule);
      if (key !== undefined)
        throw new DomainError('INVALID_REQUEST', "the page's client has only text keys: remove the option key");
    },
    async readPage({ topic }, { onlyKeys, limit, perKey, before: first }, signal) {
      let before: string | undefined = first;
      let records: SourceRecord[] = [];
      for (;;) {
        const request = { topic, ...selectionOf(onlyKeys), limit, perKey, before, asText: true };
        const page = await calls.call('History', () => request, { signal });
        const newer = page.newer as HistoryCursor;
        records = recordsOf(page.messages).concat(records);
        before = page.older || undefined;
        if (!perKey) return { records, newer, older: before as HistoryCursor | undefined };
        if (before === undefined) return { records: newestOfEachKey(records, limit), newer };
      }
    },
    open(target, from, listener, signal) {
      const stopping = new AbortController();
      let cursor = from;
      const deliver = async (inner: AbortSignal): Promise<void> => {
        for await (const update of updatesOf(watch, target, from, inner)) {
          cursor = update.cursor as HistoryCursor;
          report(update, listener);
        }
      };
      const stop = (): HistoryCursor => {
        stopping.abort();
        return cursor;
      };
      const done = withSignal([signal, stopping.signal], deliver).catch((error: unknown) => {
        if (!stopping.signal.aborted) throw error;
      });
      return { done, stop };
    },
  };
}

/** A denied key is left out from then on. Without keys, there is nothing to ask the gateway for. */
async function* updatesOf(
  watch: Watch,
  { topic, onlyKeys }: ViewTarget,
  from: string,
  signal: AbortSignal,
): AsyncGenerator<Update> {
  let { keys, keyPrefixes } = selectionOf(onlyKeys);
  while (keys?.length === 0 && !signal.aborted) await pause(ambientPorts.timers, timerMsMax, signal);
  for await (const update of watch.follow(() => ({ topic, keys, keyPrefixes }), signal, from)) {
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
