/** Collects what is missing from a backup, within a limit. */
import { type BackupProblem, BackupProblemSchema } from '@fleetmq/gen/client/backup';
import { fromPlain, type Plain } from '../../wire/backup/numbers.ts';

export type Problem = Plain<BackupProblem>;

const problemsMax = 1_000;

export class Problems {
  readonly #byKey = new Map<string, Problem>();

  get size(): number {
    return this.#byKey.size;
  }

  /** Ignores a problem that it already has, and any beyond the limit. Returns whether it was new. */
  add(problem: Problem): boolean {
    const { topic, partition, startOffset, endOffset, reason } = problem;
    const key = `${topic} ${partition} ${startOffset} ${endOffset} ${startOffset === endOffset ? reason : ''}`;
    if (this.#byKey.has(key) || this.size >= problemsMax) return false;
    this.#byKey.set(key, problem);
    return true;
  }

  toMessages(): BackupProblem[] {
    return Array.from(this.#byKey.values(), problemMessage);
  }
}

export function problemMessage(problem: Problem): BackupProblem {
  return fromPlain(BackupProblemSchema, problem);
}

/** Returns a problem that is not specific to a partition. */
export function generalProblem(reason: string): Problem {
  return { topic: '', partition: 0, startOffset: 0, endOffset: 0, reason };
}
