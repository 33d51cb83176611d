/** The entry point of a ProcessEvaluator's child. It runs one job per message, and exits when its parent disconnects. */
import { createContext, Script } from 'node:vm';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { runJob } from './engine/run-job.ts';
import { ExpressionError } from './expression-error.ts';
import type { JobMessage, Reply } from './messages.ts';

// An expression may fail for every record, and capturing the stack is most of the cost of an error.
Error.stackTraceLimit = 0;

const clock = { monotonicMs: () => performance.now() };
const context = createContext({ run: undefined });
const script = new Script('run()');

function replyTo({ name, input }: JobMessage): Reply {
  try {
    return { kind: 'done', result: runJob(name, input, clock) };
  } catch (error) {
    if (error instanceof ExpressionError) return { kind: 'invalid', position: error.position };
    const { code, message, retriable } = isDomainError(error)
      ? error
      : new DomainError('UNKNOWN_ERROR', `the query evaluator failed: ${error}`);
    return { kind: 'failed', code, message, retriable };
  }
}

process.on('message', (job: JobMessage) => {
  context['run'] = () => replyTo(job);
  // The parent kills this process at the deadline. This timeout ends it if the parent itself has been killed.
  process.send?.(script.runInContext(context, { timeout: 2 * job.deadlineMs }));
});
process.send?.({ kind: 'ready' } satisfies Reply);
