/**
 * The Evaluator port and its jobs. Jobs and results are plain data, because they cross a process boundary. Each job
 * carries its whole query, so an evaluator keeps no state and can be replaced between any two jobs.
 */
import type { IdentifiedSchema } from '@fleetmq/schema';
import type { Aggregate, Group } from './aggregates.ts';
import type { ExpressionPosition } from './expression-error.ts';

export interface Jobs {
  /** Checks a query and describes its results. */
  readonly plan: { readonly input: PlanJob; readonly result: QueryPlan };
  readonly scan: { readonly input: ScanJob; readonly result: ScanResult };
  /** Use `evaluateKeys`, which continues a job that has used up its time slice. */
  readonly keys: { readonly input: KeysJob; readonly result: KeysResult };
  /** Encodes JSON as protobuf. It may stop early, at the end of its time slice. */
  readonly encode: { readonly input: EncodeJob; readonly result: EncodeResult };
}

/** The jobs as a child process runs them. An ExpressionError cannot cross to the parent, so it is a kind of result. */
export type ChildJobs = Record<
  keyof Jobs,
  {
    readonly input: Jobs[keyof Jobs]['input'];
    readonly result: { readonly result?: unknown; readonly invalid?: ExpressionPosition };
  }
>;

export interface Evaluator {
  /**
   * Rejects with an ExpressionError if an expression is invalid, and with LIMIT_EXCEEDED if one needs too much time or
   * memory. The input must not change until the promise settles. The caller limits how many jobs it has waiting.
   */
  run<Name extends keyof Jobs>(name: Name, input: Jobs[Name]['input']): Promise<Jobs[Name]['result']>;
}

export interface QueryText {
  /** Empty matches every record. */
  readonly filter: string;
  readonly select: readonly string[];
  readonly groupBy: readonly string[];
  /** 0 for no window. */
  readonly windowMs: number;
}

export interface PlanJob extends QueryText {
  /** Given if every topic of the query has a schema. A field that none of them has is then a mistake. */
  readonly schemas?: readonly IdentifiedSchema[] | undefined;
}

export interface Column {
  readonly name: string;
  readonly isKey: boolean;
  /** In an aggregate query: the index in the group's `cells` for a key, and otherwise in its `accumulators`. */
  readonly index: number;
}

export interface QueryPlan {
  /** Empty if the query returns whole records. */
  readonly columns: readonly Column[];
  readonly isAggregate: boolean;
  /** The function of each accumulator in a group. */
  readonly functions: readonly Aggregate[];
}

/** Consecutive batches of one partition. Only the records from `low` up to, but not including, `high` are read. */
export interface Chunk {
  readonly topic: string;
  readonly partition: number;
  /** The batches as a broker stores and sends them. */
  readonly frames: Uint8Array;
  readonly low: number;
  readonly high: number;
  /** The topic's newest schema, if it has one. */
  readonly schema?: IdentifiedSchema | undefined;
}

/** The record timestamps from `fromMs` up to, but not including, `untilMs`. An undefined side is open. */
export interface TimeRange {
  readonly fromMs?: number | undefined;
  readonly untilMs?: number | undefined;
}

/** A scan stops early when it reaches one of its limits or has used up its time slice. */
export interface ScanJob {
  readonly query: QueryText;
  readonly chunks: readonly Chunk[];
  /** Records outside this range are passed over, and are not counted. */
  readonly times: TimeRange;
  readonly isBackward: boolean;
  readonly matchesMax: number;
  /** Counts the matches after `matchesMax` as skipped, instead of stopping. */
  readonly skipsExcess: boolean;
  /** The last match may exceed this. */
  readonly matchBytesMax: number;
}

export interface Match {
  readonly offset: number;
  readonly timestampMs: number;
  /** An encoded Record that has a timestamp, or the JSON text of each column. */
  readonly content: Uint8Array | readonly string[];
  /** The approximate memory that the match occupies. */
  readonly bytes: number;
}

export interface ChunkResult {
  readonly matches: readonly Match[];
  /** The boundary between the offsets that were read and the rest: `high` after a complete forward scan. */
  readonly position: number;
  /** The timestamp of the last record that was read, if there was one. */
  readonly lastTimestampMs: number | undefined;
}

export interface ScanResult {
  /** In the order of the job's chunks. Chunks that the scan did not reach have no result. */
  readonly chunks: readonly ChunkResult[];
  /** The aggregates of this job's records alone. */
  readonly groups: readonly Group[];
  readonly scannedRecords: number;
  readonly skippedRecords: number;
  readonly failedRecords: number;
  /** Empty if no record failed. */
  readonly firstFailure: string;
  readonly aggregateFailures: readonly AggregateFailure[];
}

/** The records that one aggregate function left out, because its argument failed or had the wrong type. */
export interface AggregateFailure {
  /** The index in the plan's `functions`. */
  readonly index: number;
  readonly records: number;
  readonly first: string;
}

export interface EncodeJob {
  readonly schema: IdentifiedSchema;
  /** JSON texts. */
  readonly rows: readonly string[];
}

export interface EncodeResult {
  readonly values: readonly Uint8Array[];
  /** Why the row at index `values.length` does not encode. */
  readonly failure: string | undefined;
}

export interface KeysJob {
  /** A CEL expression over `value` and `text`. */
  readonly expression: string;
  /** The text of each record's value. */
  readonly values: readonly string[];
}

export interface KeysResult {
  /** A string result as it is, null as null, and any other result as JSON text. */
  readonly keys: readonly (string | null)[];
  /** Why the expression failed for the value at index `keys.length`. The values after it were not evaluated. */
  readonly failure: string | undefined;
}
