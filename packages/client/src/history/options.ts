/** The options and the result of `client.history()`. */

import { type HistoryCursor, isHistoryCursor } from '@fleetmq/shared';
import { nonEmptyString } from '../consumer/arguments.ts';
import { type OnlyKeys, onlyKeysRule } from '../consumer/keys.ts';
import { type ReaderOptions, readingRules } from '../consumer/options.ts';
import type { ConsumedRecord } from '../consumer/record.ts';
import { type CallBounds, checkArgument, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';

export interface HistoryOptions<Key, Value>
  extends CallBounds,
    Pick<ReaderOptions<Key, Value>, 'key' | 'value' | 'onUnreadable'> {
  /** The topic to read. */
  readonly topic: string;
  /** The keys whose records to return. */
  readonly onlyKeys: OnlyKeys<NoInfer<Key>>;
  /** How many records to return, from 1 to 10,000. Default 50. */
  readonly limit?: number | undefined;
  /** The `older` of a page, or a time, to get the records before it. By default, the page has the newest records. */
  readonly before?: HistoryCursor | Date | undefined;
  /** Applies `limit` to each key instead of to all together, as for a list of rooms. Such a page has no `older`. */
  readonly perKey?: boolean | undefined;
}

export interface HistoryPage<Key, Value> {
  /** Oldest first, by the time at which they were stored. */
  readonly records: ConsumedRecord<Key, Value>[];
  /** Pass it as `before` to get the previous page. It is absent at the start of the history. */
  readonly older?: HistoryCursor;
  /** Pass it as a consumer's `from` to get every later record, without a gap or a duplicate. */
  readonly newer: HistoryCursor;
}

/** Throws INVALID_REQUEST. A misspelled `before` would return the same page forever, so unknown options are always refused. */
export function checkHistoryOptions<Key, Value>(options: HistoryOptions<Key, Value>): HistoryOptions<Key, Value> {
  const rules = {
    topic: nonEmptyString,
    onlyKeys: onlyKeysRule,
    limit: is.integer(1, 10_000),
    before: is.rule(
      'the cursor in "older" of a page, or a Date',
      (value) => isHistoryCursor(value) || value instanceof Date,
    ),
    perKey: is.boolean,
    key: readingRules.key,
    value: readingRules.value,
    onUnreadable: readingRules.onUnreadable,
  };
  const checked = checkCall('history()', options, rules);
  checkArgument('topic', checked.topic, nonEmptyString);
  checkArgument('onlyKeys', checked.onlyKeys, onlyKeysRule);
  return checked;
}
