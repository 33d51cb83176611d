/**
 * A history of clients' operations, with their invocation and response times on one monotonic clock. As in Jepsen, the
 * outcomes are `ok` (a response, including a rejection that reveals something about the state), `fail` (certainly not
 * done) and `info` (unknown: it may take effect at any time after its invocation, or never).
 *
 * On disk, a history has one JSON line per event (`invoke`, then `ok`, `fail` or `info`) in chronological order, so
 * that a run can be saved and checked again. A process runs one operation at a time, and one without a second event is
 * `info`.
 */
import { DomainError } from '@fleetmq/shared';

export type Outcome = 'ok' | 'fail' | 'info';

export interface Operation {
  readonly process: number;
  readonly kind: string;
  readonly input: unknown;
  /** Set only if the outcome is `ok`. */
  readonly output: unknown;
  readonly outcome: Outcome;
  readonly invokedMs: number;
  /** Infinity for `info`. */
  readonly returnedMs: number;
}

/** Turns a table of calls into a union discriminated by `kind`. `output` is undefined unless the outcome is `ok`. */
export type OperationOf<Calls extends { readonly [Kind in keyof Calls]: CallType }> = {
  readonly [Kind in keyof Calls & string]: Omit<Operation, keyof CallType | 'kind'> & {
    readonly kind: Kind;
    readonly input: Calls[Kind]['input'];
    readonly output: Calls[Kind]['output'] | undefined;
  };
}[keyof Calls & string];

interface CallType {
  readonly input: unknown;
  readonly output: unknown;
}

export interface HistoryEvent {
  readonly type: 'invoke' | Outcome;
  readonly process: number;
  readonly timeMs: number;
  readonly kind: string;
  /** Set for `invoke`. */
  readonly input?: unknown;
  /** Set for `ok`. */
  readonly output?: unknown;
  /** A human-readable reason for `fail` or `info`. */
  readonly error?: string;
}

/** Returns one line, without a trailing newline. */
export function formatEvent(event: HistoryEvent): string {
  return JSON.stringify(event);
}

/** Parses a file, skipping empty lines. Throws INVALID_REQUEST with the number of the first invalid line. */
export function parseEvents(text: string): readonly HistoryEvent[] {
  return text.split('\n').flatMap((line, position) => (line.trim() === '' ? [] : [parseEvent(line, position + 1)]));
}

/**
 * Pairs events into operations, in invocation order. Throws INVALID_REQUEST if a process has overlapping calls, or a
 * response without a call.
 */
export function operationsOf(events: readonly HistoryEvent[]): readonly Operation[] {
  const open = new Map<number, HistoryEvent>();
  const operations: Operation[] = [];
  for (const event of events) {
    const invoked = open.get(event.process);
    if (event.type === 'invoke') {
      if (invoked !== undefined) throw invalid(`process ${event.process} calls ${event.kind} during ${invoked.kind}`);
      open.set(event.process, event);
      continue;
    }
    if (invoked?.kind !== event.kind) {
      throw invalid(`process ${event.process} has a response to ${event.kind}, which it did not call`);
    }
    open.delete(event.process);
    operations.push(operationOf(invoked, event));
  }
  for (const invoked of open.values()) operations.push(operationOf(invoked, { ...invoked, type: 'info' }));
  return operations.sort((left, right) => left.invokedMs - right.invokedMs);
}

function operationOf(invoked: HistoryEvent, { type, timeMs, output }: HistoryEvent): Operation {
  const { process, kind, input } = invoked;
  const outcome = type as Outcome;
  return {
    process,
    kind,
    input,
    output: outcome === 'ok' ? output : undefined,
    outcome,
    invokedMs: invoked.timeMs,
    returnedMs: outcome === 'info' ? Number.POSITIVE_INFINITY : timeMs,
  };
}

const types: readonly unknown[] = ['invoke', 'ok', 'fail', 'info'];

export function isHistoryEvent(value: unknown): value is HistoryEvent {
  const event = value as Partial<HistoryEvent> | null;
  return (
    typeof event === 'object' &&
    types.includes(event?.type) &&
    Number.isInteger(event?.process) &&
    Number.isFinite(event?.timeMs) &&
    typeof event?.kind === 'string'
  );
}

function parseEvent(line: string, number: number): HistoryEvent {
  let event: unknown;
  try {
    event = JSON.parse(line);
  } catch {
    throw invalid(`line ${number} is not valid JSON`);
  }
  if (!isHistoryEvent(event)) throw invalid(`line ${number} is not a valid history event: ${line.slice(0, 200)}`);
  return event;
}

function invalid(text: string): DomainError {
  return new DomainError('INVALID_REQUEST', text);
}
