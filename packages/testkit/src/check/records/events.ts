/**
 * The format of a record history: clients' sends, polls and responses, as one JSON event per line in chronological
 * order. The envelope is that of `../history.ts`, and `id` links the events of one operation, because a producer has
 * many in flight. Simulated and real clients write the same format.
 *
 * A value identifies its record, so it is sent to its partition only once, even after a failed send. Partitions are
 * named `topic/number`, and operation names follow Jepsen's kafka workload.
 */
import { type HistoryEvent, isHistoryEvent } from '../history.ts';

/** At which acknowledgment a send is answered; a number is that many replicas. */
export type Acks = 'none' | 'leader' | 'majority' | 'all' | number;

export interface SendPart {
  readonly partition: string;
  /** In the order in which they are sent. */
  readonly values: readonly string[];
  /** One per value, for topics that are compacted. */
  readonly keys?: readonly (string | null)[];
  /** One per value: whether it deletes the record of its key. Default: none does. */
  readonly tombstones?: readonly boolean[];
}

export interface SendInput {
  readonly sends: readonly SendPart[];
  /** Default `all`. */
  readonly acks?: Acks;
  /** Default true: the producer's id and sequence numbers keep the order of what it has under way. */
  readonly idempotent?: boolean;
}

export interface SendOutput {
  /** One per value, over all parts; null: the answer names none. */
  readonly offsets: readonly (number | null)[];
}

export interface PollPart {
  readonly partition: string;
  /** In the order in which they were handed over. */
  readonly records: readonly (readonly [offset: number, value: string])[];
}

export interface PollOutput {
  readonly polls: readonly PollPart[];
  /** Partitions that the process got or lost meanwhile, or whose position it was told to set anew. */
  readonly rebalanced?: readonly string[];
}

export type Isolation = 'read-committed' | 'read-uncommitted';

export interface AssignInput {
  readonly partitions: readonly string[];
  /** `earliest`: the process is known to begin at the start of the log. */
  readonly from?: 'earliest';
  /** Of the polls to come. Default `read-committed`. */
  readonly isolation?: Isolation;
}

export interface SubscribeInput {
  readonly topics: readonly string[];
  readonly isolation?: Isolation;
}

/** `txn` is a transaction of sends and polls; `fail` says that it was aborted. */
export interface RecordCalls {
  readonly send: { readonly input: SendInput; readonly output: SendOutput };
  readonly poll: { readonly input: object; readonly output: PollOutput };
  readonly txn: { readonly input: SendInput; readonly output: SendOutput & PollOutput };
  readonly assign: { readonly input: AssignInput; readonly output: object };
  readonly subscribe: { readonly input: SubscribeInput; readonly output: object };
}

export type RecordKind = keyof RecordCalls;
export const recordKinds: readonly RecordKind[] = ['send', 'poll', 'txn', 'assign', 'subscribe'];

/** What a run cannot be blamed for, and the history alone does not tell. */
export interface Exemptions {
  /** By partition: the first offset that retention or DeleteRecords has left. */
  readonly logStarts?: Readonly<Record<string, number>>;
  /** Topics with an `unsafe-*` flush policy, in a run in which the power was lost. */
  readonly unsafeFlush?: readonly string[];
  /** Topics that are compacted: of records of one key all but the last may be gone. */
  readonly compacted?: readonly string[];
  /** Some of them, where tombstones may be gone, too. */
  readonly expiredTombstones?: readonly string[];
}

interface Head {
  readonly process: number;
  readonly timeMs: number;
}

interface CallHead extends Head {
  /** Of the operation; no other one of the history has it. */
  readonly id: number;
}

export type CallEvent = {
  [Kind in RecordKind]:
    | (CallHead & { readonly kind: Kind; readonly type: 'invoke'; readonly input: RecordCalls[Kind]['input'] })
    | (CallHead & { readonly kind: Kind; readonly type: 'ok'; readonly output: RecordCalls[Kind]['output'] })
    /** `error` is for people, and begins with its code. */
    | (CallHead & { readonly kind: Kind; readonly type: 'fail' | 'info'; readonly error: string });
}[RecordKind];

/** Of no client: all faults are over, or something is exempt. */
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
