/** Converts `Problem`s, which say which offsets a backup lacks, to the `BackupProblem` messages in RPC responses. */
import { type BackupProblem, BackupProblemSchema } from '@fleetmq/gen/client/backup';
import { type Problem, ProblemSet } from '../../domain/backup/problem-set.ts';
import { fromPlain } from '../../wire/backup/numbers.ts';

export type { Problem };

export class Problems extends ProblemSet {
  toMessages(): BackupProblem[] {
    return this.toArray().map(problemMessage);
  }
}

export function problemMessage(problem: Problem): BackupProblem {
  return fromPlain(BackupProblemSchema, problem);
}

/** Returns a problem that is not specific to a partition. */
export function generalProblem(reason: string): Problem {
  return { topic: '', partition: 0, startOffset: 0, endOffset: 0, reason };
}
