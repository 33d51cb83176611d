/**
 * The format of a record history: clients' sends, polls and responses, as one JSON event per line in chronological
 * order. The envelope is that of `../history.ts`, and `id` links the events of one operation, because a producer has
 * many in flight. Simulated and real clients write the same format.
 *
 * A value identifies its record, so it is sent to its partition only once, even after a failed send. Partitions are
 * named `topic/number`, and operation names follow Jepsen's kafka workload.
 */
import { type HistoryEvent, isHistoryEvent } from '../history.ts';

/** The acknowledgment level of a send. A number is a replica count. */
export type Acks = 'none' | 'leader' | 'majority' | 'all' | number;

export interface SendPart {
  readonly partition: string;
  /** The values in send order. */
  readonly values: readonly string[];
  /** One per value, for topics that are compacted. */
  readonly keys?: readonly (string | null)[];
  /** Whether each value is a tombstone for its key. Default: none is. */
  readonly tombstones?: readonly boolean[];
}

export interface SendInput {
  readonly sends: readonly SendPart[];
  /** Default `all`. */
  readonly acks?: Acks;
  /** Whether a producer ID and sequence numbers preserve the order of in-flight sends. Default true. */
  readonly idempotent?: boolean;
}

export interface SendOutput {
  /** One offset per value, across all parts. It is null if the response has none. */
  readonly offsets: readonly (number | null)[];
}

export interface PollPart {
  readonly partition: string;
  /** The records in delivery order. */
  readonly records: readonly (readonly [offset: number, value: string])[];
}

export interface PollOutput {
  readonly polls: readonly PollPart[];
  /** The partitions that were assigned, revoked or had their position reset during the poll. */
  readonly rebalanced?: readonly string[];
}

export type Isolation = 'read-committed' | 'read-uncommitted';

export interface AssignInput {
  readonly partitions: readonly string[];
  /** `earliest`: the process is known to begin at the start of the log. */
  readonly from?: 'earliest';
  /** The isolation level of subsequent polls. Default `read-committed`. */
  readonly isolation?: Isolation;
}

export interface SubscribeInput {
  readonly topics: readonly string[];
  readonly isolation?: Isolation;
}

/** `txn` is a transaction of sends and polls. An outcome of `fail` means that it was aborted. */
export interface RecordCalls {
  readonly send: { readonly input: SendInput; readonly output: SendOutput };
  readonly poll: { readonly input: object; readonly output: PollOutput };
  readonly txn: { readonly input: SendInput; readonly output: SendOutput & PollOutput };
  readonly assign: { readonly input: AssignInput; readonly output: object };
  readonly subscribe: { readonly input: SubscribeInput; readonly output: object };
}

export type RecordKind = keyof RecordCalls;
export const recordKinds: readonly RecordKind[] = ['send', 'poll', 'txn', 'assign', 'subscribe'];

/** Legitimate reasons for missing records that cannot be inferred from the operations. */
export interface Exemptions {
  /** Each partition's log start offset after retention or DeleteRecords. */
  readonly logStarts?: Readonly<Record<string, number>>;
  /** Topics with an `unsafe-*` flush policy, in a run in which the power was lost. */
  readonly unsafeFlush?: readonly string[];
  /** Compacted topics, in which all but the last record of each key may be gone. */
  readonly compacted?: readonly string[];
  /** The compacted topics in which tombstones may also be gone. */
  readonly expiredTombstones?: readonly string[];
}

interface Head {
  readonly process: number;
  readonly timeMs: number;
}

interface CallHead extends Head {
  /** The operation's ID, which is unique within the history. */
  readonly id: number;
}

export type CallEvent = {
  [Kind in RecordKind]:
    | (CallHead & { readonly kind: Kind; readonly type: 'invoke'; readonly input: RecordCalls[Kind]['input'] })
    | (CallHead & { readonly kind: Kind; readonly type: 'ok'; readonly output: RecordCalls[Kind]['output'] })
    /** `error` is a human-readable message that starts with the error code. */
    | (CallHead & { readonly kind: Kind; readonly type: 'fail' | 'info'; readonly error: string });
}[RecordKind];

/** An event from the harness rather than a client. It marks the end of all faults, or declares exemptions. */
export type NoteEvent =
  | (Head & { readonly kind: 'healed'; readonly type: 'info' })
  | (Head & { readonly kind: 'exempt'; readonly type: 'info'; readonly input: Exemptions });

export type RecordEvent = CallEvent | NoteEvent;

export function isRecordEvent(value: unknown): value is RecordEvent {
  if (!isHistoryEvent(value)) return false;
  const { type, kind, id, input, output } = value as HistoryEvent & { readonly id?: unknown };
  if (kind === 'healed') return type === 'info';
  if (kind === 'exempt') return type === 'info' && isExemptions(input);
  if (!recordKinds.includes(kind as RecordKind) || !Number.isSafeInteger(id)) return false;
  if (type === 'invoke') return isInput(kind as RecordKind, input);
  return type !== 'ok' || isOutput(kind as RecordKind, output);
}

function isInput(kind: RecordKind, input: unknown): boolean {
  if (kind === 'poll') return true;
  if (!isObject(input)) return false;
  if (kind === 'assign') return isListOf(input['partitions'], isText);
  if (kind === 'subscribe') return isListOf(input['topics'], isText);
  return isListOf(input['sends'], isSendPart);
}

function isOutput(kind: RecordKind, output: unknown): boolean {
  if (kind === 'assign' || kind === 'subscribe') return true;
  if (!isObject(output)) return false;
  const { offsets, polls, rebalanced } = output;
  const sends = kind === 'poll' || isListOf(offsets, (each) => each === null || isOffset(each));
  const reads = kind === 'send' || (isListOf(polls, isPollPart) && isListOf(rebalanced ?? [], isText));
  return sends && reads;
}

function isExemptions(input: unknown): boolean {
  if (!isObject(input)) return false;
  const { logStarts = {}, unsafeFlush = [], compacted = [], expiredTombstones = [] } = input;
  const areTopics = [unsafeFlush, compacted, expiredTombstones].every((topics) => isListOf(topics, isText));
  return areTopics && isObject(logStarts) && isListOf(Object.values(logStarts), isOffset);
}

function isSendPart(part: unknown): boolean {
  if (!isObject(part)) return false;
  const { partition, values, keys, tombstones } = part;
  if (!isText(partition) || !isListOf(values, isText)) return false;
  const { length } = values as readonly string[];
  return [keys, tombstones].every((each) => each === undefined || (Array.isArray(each) && each.length === length));
}

function isPollPart(part: unknown): boolean {
  if (!isObject(part) || !isText(part['partition'])) return false;
  return isListOf(part['records'], (each) => Array.isArray(each) && isOffset(each[0]) && isText(each[1]));
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

function isListOf(value: unknown, isOne: (each: unknown) => boolean): boolean {
  return Array.isArray(value) && value.every(isOne);
}

function isText(value: unknown): boolean {
  return typeof value === 'string';
}

function isOffset(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
