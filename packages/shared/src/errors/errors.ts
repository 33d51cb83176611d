/** Code below `rpc/` throws or returns `DomainError`, and is independent of the transport. `codes.ts` lists its codes. */

import { toWellFormed } from '../portable.ts';
import { recognizeAcrossCopies } from './across-copies.ts';
import type { ErrorName } from './codes.ts';

export const retriableCodes: readonly ErrorName[] = [
  'NOT_LEADER',
  'NOT_AVAILABLE',
  'TIMEOUT',
  'STALE_EPOCH',
  'NOT_ENOUGH_REPLICAS',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'DISK_FULL',
  'STORAGE_FAILED',
  'CORRUPT_LOG',
  'LIMIT_EXCEEDED',
  'SHUTTING_DOWN',
  'PROPOSAL_DROPPED',
];

export interface DomainErrorOptions {
  /** Overrides the catalogue's default for this error. */
  readonly retriable?: boolean;
  /** For NOT_LEADER, the leader's `id@host:port`, if known. */
  readonly leaderHint?: string;
  readonly retryAfterMs?: number;
  /**
   * Whether the failed call may still have taken effect. It is not sent over the wire. Default: true only for TIMEOUT.
   */
  readonly outcomeUnknown?: boolean;
  readonly cause?: unknown;
}

/** The error class of all code below `rpc/`. Its message names the problem and the value. The catalogue adds advice. */
export class DomainError extends Error {
  /** Decide by this, and never by the message. */
  readonly code: ErrorName;
  /** Whether the same call may succeed later. */
  readonly retriable: boolean;
  /** For NOT_LEADER, the leader's `id@host:port`, if known. */
  readonly leaderHint: string | undefined;
  /** How long to wait before a retry, if the server says so. */
  readonly retryAfterMs: number | undefined;
  /** Whether the failed call may still have taken effect. */
  readonly outcomeUnknown: boolean;

  constructor(code: ErrorName, message: string, options: DomainErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = 'DomainError';
    this.code = code;
    this.retriable = options.retriable ?? retriableCodes.includes(code);
    this.leaderHint = options.leaderHint;
    this.retryAfterMs = options.retryAfterMs;
    this.outcomeUnknown = options.outcomeUnknown ?? code === 'TIMEOUT';
  }
}
recognizeAcrossCopies(DomainError, 'DomainError');

/** What is wrong with one record of a batch. */
export interface RecordError {
  /** The record's index in its batch. */
  readonly index: number;
  readonly message: string;
}

/** A batch was refused because some of its records do not match the topic's schema. */
export class InvalidRecords extends DomainError {
  readonly records: readonly RecordError[];

  constructor(message: string, records: readonly RecordError[]) {
    super('SCHEMA_VIOLATION', message);
    this.records = records;
  }
}

/**
 * Returns whether a thrown value is a `DomainError`, and narrows its type so that you can read `code`, `retriable` and
 * `outcomeUnknown`. It also recognizes the errors of another copy of the library, such as one in a separate bundle.
 */
export function isDomainError(error: unknown): error is DomainError {
  return error instanceof DomainError;
}

/**
 * The maximum length of an error message on the wire, in characters. It appears three times in a 16 KiB header list.
 */
const errorTextMax = 1_000;

/** Makes an error message safe to send: at most 1,000 characters, without lone surrogates. */
export function boundText(text: string): string {
  return toWellFormed(text.length > errorTextMax ? `${text.slice(0, errorTextMax - 3)}...` : text);
}

/** The start of a user's text, for a message. */
export function excerpt(text: string): string {
  return text.length > 60 ? `${toWellFormed(text.slice(0, 60))}...` : text;
}

/** Whether the error reports a missing topic or partition, which was deleted or is not yet known to the server. */
export function isGone({ code }: Pick<DomainError, 'code'>): boolean {
  return code === 'TOPIC_NOT_FOUND' || code === 'PARTITION_NOT_FOUND';
}
