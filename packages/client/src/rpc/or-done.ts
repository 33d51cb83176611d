/** Makes it safe to retry a change that is not idempotent. */
import type { DomainError, ErrorName } from '@fleetmq/shared';
import type { Channel, UnaryCall } from './channel.ts';
import { toClientError } from './errors.ts';

export type Run<Result> = (channel: Channel, call: UnaryCall) => Promise<Result>;

/**
 * Wraps the attempts of one change. The result is undefined if an earlier attempt, whose response was lost, made the
 * change: a retry then fails with `doneCode`. If that code has other causes too, `isDone` must confirm the state.
 */
export function orDone<Result>(doneCode: ErrorName, run: Run<Result>, isDone?: Run<boolean>): Run<Result | undefined> {
  let mayBeDone = false;
  return async (channel, call) => {
    try {
      return await run(channel, call);
    } catch (thrown) {
      const error = toClientError(thrown);
      if (mayBeDone && error.code === doneCode && (await isDone?.(channel, call)) !== false) return undefined;
      mayBeDone ||= mayHaveRun(error);
      throw error;
    }
  };
}

/** Whether an attempt may have made its change although it failed. */
export function mayHaveRun(error: DomainError): boolean {
  // A server that is shutting down may already have forwarded the call.
  return error.outcomeUnknown || error.code === 'SHUTTING_DOWN';
}
