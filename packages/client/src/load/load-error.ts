/** The error of a stopped load, with the progress that is needed to resume it. */

import type { LoadRemedy, ReadFault } from '@fleetmq/record/rows';
import { DomainError, recognizeAcrossCopies } from '@fleetmq/shared';
import type { LoadProgress } from './options.ts';

/** A load has stopped. To resume it, call `load()` again with `progress.loadId` and the input from its start. */
export class LoadError extends DomainError {
  /** How far the load had come. */
  readonly progress: LoadProgress;
  /** The line on which the invalid row starts, or the number of the batch or exported record that was refused. */
  readonly line: number | undefined;
  /** The message without the remedies, for a program that presents them in its own terms. */
  readonly problem: string;
  /** The options that would resolve an ambiguity in the input, or avoid its error. */
  readonly remedies: readonly LoadRemedy[];

  constructor(cause: DomainError, progress: LoadProgress, line?: number) {
    const { code, message, retriable, outcomeUnknown } = cause;
    super(code, message, { cause, retriable, outcomeUnknown });
    this.progress = progress;
    const fault = 'remedies' in cause ? (cause as ReadFault) : undefined;
    this.line = fault?.line ?? line;
    this.problem = fault?.problem ?? message;
    this.remedies = fault?.remedies ?? [];
  }
}
recognizeAcrossCopies(LoadError, 'LoadError');
