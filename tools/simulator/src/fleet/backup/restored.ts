/**
 * Judges what a restore has produced against the ledger of the original cluster. It knows nothing of how a cut is
 * found: a transaction has committed if its coordinator's log says so, and is restored if any of its records is
 * visible.
 */
import { decodeGroupRecord, decodeTransactionRecord } from '@fleetmq/coordinator';
import type { RestorePlan } from '@fleetmq/gen/broker/archive';
import { groupsTopic, isInternalTopic, transactionsTopic } from '@fleetmq/metadata';
import { type FleetWorld, partitionName, topicName } from '../world.ts';
import { type Frame, type Ledger, type LedgerLog, type LedgerRecord, startAt } from './ledger.ts';

export interface RestoredLog {
  readonly startOffset: number;
  readonly frames: readonly Frame[];
}

export interface Restored {
  readonly plan: RestorePlan;
  /** Keyed by `topic/partition`. */
  readonly logs: ReadonlyMap<string, RestoredLog>;
  /** Keyed by `group topic/partition`. */
  readonly offsets: ReadonlyMap<string, number>;
}

export interface Expectation {
  /** Describes the restore in a failure. */
  readonly name: string;
  /** Everything that was committed before this time must be restored. */
  readonly committedMs: number;
  /** Records that had been deleted by this time are exempt. */
  readonly deletedMs: number;
}

export interface OffsetCommit {
  /** `group topic/partition`. */
  readonly name: string;
  readonly topicId: string;
  readonly offset: number;
  readonly transaction: string | undefined;
  readonly committedAtMs: number;
}

/** One original log, and what became of it. */
interface Pair {
  readonly log: LedgerLog;
  readonly startOffset: number;
  readonly endOffset: number;
  readonly visible: ReadonlySet<number>;
}

const whole = 'a transaction is restored wholly or not at all';
const onlyCommitted = 'a restore has only committed records';

export class RestoreJudge {
  readonly #world: FleetWorld;
  readonly #logs: readonly LedgerLog[];
  /** When each committed transaction was decided. */
  readonly #decisions = new Map<string, number>();
  readonly #commits: ReadonlyMap<string, readonly OffsetCommit[]>;

  /** The ledger must be final. */
  constructor(world: FleetWorld, ledger: Ledger) {
    this.#world = world;
    this.#logs = [...ledger.logs.values()].filter(({ topic }) => !isInternalTopic(topic));
    this.#commits = Map.groupBy(offsetCommits(ledger), ({ name, topicId }) => `${name} ${topicId}`);
    for (const { records, committedAtMs } of framesOfTopic(ledger, transactionsTopic)) {
      for (const { key, value } of records) {
        const producer = key && decodeTransactionRecord({ key, value })?.value;
        const transaction = producer?.phase === 'committing' && `${producer.producerId}/${producer.producerEpoch}`;
        if (transaction && !this.#decisions.has(transaction)) this.#decisions.set(transaction, committedAtMs);
      }
    }
  }

  judge(restored: Restored, expected: Expectation): void {
    const fail = (name: string, text: string): void => this.#world.fail('safety', name, `${expected.name}: ${text}`);
    const topicIds = new Map(restored.plan.topics.map(({ topic }) => [topic?.state?.name, topic?.state?.topicId]));
    // Of several topics with one name, a restore has only one.
    const pairs = this.#logs
      .filter(({ topic, topicId }) => (topicIds.get(topic) ?? topicId) === topicId)
      .map((log) => pairOf(log, restored, fail));
    const shown = new Set<string>();
    for (const { log, visible } of pairs) {
      for (const { transaction, records } of log.frames) {
        if (transaction === undefined || !records.some(({ offset }) => visible.has(offset))) continue;
        shown.add(transaction);
        if (!this.#decisions.has(transaction)) fail(onlyCommitted, `aborted transaction ${transaction} is visible`);
      }
    }
    // The plan has warned that transactions may be incomplete.
    if (restored.plan.summary?.problems.length !== 0) return;
    const isDue = (transaction: string | undefined, committedAtMs: number): boolean =>
      (transaction === undefined ? committedAtMs : (this.#decisions.get(transaction) ?? Number.POSITIVE_INFINITY)) <
      expected.committedMs;
    for (const pair of pairs) {
      const lacking = this.#lacking(pair, expected, shown, isDue);
      if (lacking === undefined) continue;
      const { offset, transaction } = lacking;
      const isSplit = transaction !== undefined && shown.has(transaction);
      const text = `${partitionName(pair.log)} has ${pair.startOffset} to ${pair.endOffset}, without ${offset} (transaction ${transaction})`;
      fail(isSplit ? whole : 'a restore has everything that was committed before its time', text);
    }
    for (const commits of this.#commits.values()) {
      const { name, topicId } = commits[0] as OffsetCommit;
      const pair = pairs.find(({ log }) => log.topicId === topicId && name.endsWith(` ${partitionName(log)}`));
      if (pair === undefined || topicIds.get(pair.log.topic) === undefined) continue;
      const last = commits.findLastIndex(
        ({ transaction, committedAtMs }) => isDue(transaction, committedAtMs) || shown.has(transaction ?? ''),
      );
      const allowed = commits
        .filter(({ transaction }, index) => index === last || (index > last && !this.#hasRecords(transaction)))
        .map(({ offset }) => Math.min(offset, pair.endOffset));
      const offset = restored.offsets.get(name);
      this.#world.counts.add('restores: group offsets');
      if (offset === undefined ? last < 0 : allowed.includes(offset) || (last < 0 && offset === pair.startOffset))
        continue;
      fail('a restored group resumes where it was', `${name} is at ${offset}, not at one of ${allowed.slice(0, 5)}`);
    }
  }

  /** Returns a record that must be visible and is not. Compaction may remove all but the last record of a key. */
  #lacking(
    { log, startOffset, endOffset, visible }: Pair,
    { deletedMs }: Expectation,
    shown: ReadonlySet<string>,
    isDue: (transaction: string | undefined, committedAtMs: number) => boolean,
  ): { readonly offset: number; readonly transaction: string | undefined } | undefined {
    const isCompacted = log.topic === topicName && this.#world.seed.cleanup === 'compact';
    const deletedEnd = startAt(log, deletedMs);
    const needed = new Map<string | number, LedgerRecord & { readonly transaction: string | undefined }>();
    const visibleKeys = new Set<string | number>();
    for (const { transaction, records, committedAtMs } of log.frames) {
      const isNeeded = isDue(transaction, committedAtMs) || shown.has(transaction ?? '');
      for (const record of records) {
        const { offset } = record;
        const isInside = offset >= startOffset && offset < endOffset;
        if (!(isInside ? isNeeded || transaction === undefined : isNeeded && offset >= deletedEnd)) continue;
        if (!isInside) return { offset, transaction };
        const key = isCompacted ? String(record.key) : offset;
        needed.set(key, { ...record, transaction });
        if (visible.has(offset)) visibleKeys.add(key);
      }
    }
    this.#world.counts.add('restores: records', visible.size);
    for (const [key, record] of needed) {
      const isRemovedTombstone = isCompacted && record.value === undefined && !visibleKeys.has(key);
      if (!visible.has(record.offset) && !isRemovedTombstone) return record;
    }
    return undefined;
  }

  #hasRecords(transaction: string | undefined): boolean {
    return (
      transaction !== undefined &&
      this.#logs.some(({ frames }) => frames.some((each) => each.transaction === transaction))
    );
  }
}

/** Reads the restored log as a READ_COMMITTED consumer would. */
function pairOf(log: LedgerLog, { logs, plan }: Restored, fail: (name: string, text: string) => void): Pair {
  const name = partitionName(log);
  const { startOffset = 0, frames = [] } = logs.get(name) ?? {};
  const ranges = plan.topics.flatMap(({ ranges }) => ranges);
  const range = ranges.find(({ topicId, partition }) => topicId === log.topicId && partition === log.partition);
  const visible = new Set<number>();
  const open = new Map<bigint, number[]>();
  for (const { producerId, transaction, marker, records } of frames) {
    const offsets = records.map(({ offset }) => offset).filter((offset) => offset >= startOffset);
    const wrong = records.find(({ offset, content }) => log.contents.get(offset) !== content);
    if (wrong !== undefined) fail(onlyCommitted, `${name} has another record at ${wrong.offset}`);
    if (transaction !== undefined) open.set(producerId, [...(open.get(producerId) ?? []), ...offsets]);
    else for (const offset of marker === 'commit' ? (open.get(producerId) ?? []) : offsets) visible.add(offset);
    if (marker !== undefined) open.delete(producerId);
  }
  const [pending] = [...open.values()].flat();
  if (pending !== undefined) fail('a restore leaves no transaction open', `${name} has one at ${pending}`);
  return { log, startOffset, endOffset: Number(range?.endOffset ?? 0), visible };
}

/**
 * Returns the offsets that took effect, in order. A transaction's offset directly precedes the removal of its staged
 * one.
 */
export function offsetCommits(ledger: Ledger): OffsetCommit[] {
  const staged = new Map<string, string>();
  return framesOfTopic(ledger, groupsTopic).flatMap(({ records, committedAtMs }) => {
    const decoded = records.map(({ key, value }) => key && decodeGroupRecord({ key, value }));
    return decoded.flatMap((record, index): OffsetCommit[] => {
      if ((record?.kind !== 'offset' && record?.kind !== 'staged') || record.value === undefined) return [];
      const name = `${record.groupId} ${partitionName(record.target)}`;
      if (record.kind === 'staged') {
        staged.set(`${name} ${record.producerId}`, `${record.producerId}/${record.value.producerEpoch}`);
        return [];
      }
      const next = decoded[index + 1];
      const transaction = next?.kind === 'staged' ? staged.get(`${name} ${next.producerId}`) : undefined;
      return [{ name, topicId: record.value.topicId, offset: record.value.offset, transaction, committedAtMs }];
    });
  });
}

function framesOfTopic({ logs }: Ledger, name: string): LedgerLog['frames'] {
  return [...logs.values()].flatMap(({ topic, frames }) => (topic === name ? frames : []));
}
