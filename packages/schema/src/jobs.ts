/**
 * The SchemaChecker port and its jobs. Schemas come from users, and compiling or evaluating one can take any amount of
 * time and memory, so servers run these jobs in a child process.
 */
import type { RecordError } from '@fleetmq/shared';
import type { CompatibilityMode, IdentifiedSchema, SchemaDefinition, SchemaFinding } from './definition.ts';

export interface SchemaJobs {
  /** Checks a new version, and compares it with earlier ones. Throws INVALID_REQUEST if it is not a usable schema. */
  readonly review: { readonly input: ReviewJob; readonly result: Review };
  /** Checks the values of a batch. */
  readonly validate: { readonly input: ValidateJob; readonly result: Validation };
}

export interface SchemaChecker {
  /** The input must not change until the promise settles. The caller limits how many jobs it has waiting. */
  run<Name extends keyof SchemaJobs>(name: Name, input: SchemaJobs[Name]['input']): Promise<SchemaJobs[Name]['result']>;
}

export interface ReviewJob {
  readonly candidate: SchemaDefinition;
  /** All stored versions, newest first. */
  readonly earlier: readonly (SchemaDefinition & { readonly version: number; readonly forced: boolean })[];
  readonly mode: CompatibilityMode;
  /** Whether a candidate that equals a superseded version is meant to become the newest again. */
  readonly force: boolean;
}

export interface Review {
  /** The candidate in the form in which it is stored. */
  readonly definition: SchemaDefinition;
  /** Whether no version needs to be added, because it equals the newest one or `earlierVersion`. */
  readonly isUnchanged: boolean;
  /** The superseded version that makes it unchanged, or 0. */
  readonly earlierVersion: number;
  readonly warnings: readonly string[];
  /** Each is reported once, for the newest version that it applies to. */
  readonly findings: readonly (SchemaFinding & { readonly version: number })[];
}

export interface ValidateJob {
  readonly schema: IdentifiedSchema;
  /** A RecordBatch as its producer sent it. */
  readonly batch: Uint8Array;
  /** The index of the first record to check. */
  readonly from: number;
}

export interface Validation {
  readonly faults: readonly RecordError[];
  /** The index at which to continue, if the job has used up its time slice. */
  readonly next: number | undefined;
}

/** A check ends once it has found this many records at fault. */
export const faultsMax = 100;

/** Checks a batch one time slice after another. The result does not depend on where the slices end. */
export async function findFaults(
  checker: SchemaChecker,
  schema: IdentifiedSchema,
  batch: Uint8Array,
): Promise<readonly RecordError[]> {
  const found: RecordError[] = [];
  for (let from = 0; ;) {
    const { faults, next } = await checker.run('validate', { schema, batch, from });
    found.push(...faults);
    if (found.length >= faultsMax || next === undefined) return found.slice(0, faultsMax);
    from = next;
  }
}
