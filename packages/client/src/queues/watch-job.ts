/** Follows one job's stream with Watch, through any outage. It reads only when its caller does. */
import { fromBinary } from '@bufbuild/protobuf';
import { JobState, type JobStatus, MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { DomainError, whenAborted } from '@fleetmq/shared';
import type { ProducerDeps } from '../producer/deps.ts';
import { encodeRequest } from '../rpc/channel.ts';
import { cancelled, durationMs, toClientError } from '../rpc/errors.ts';
import { awaitRetry, withDeadline } from '../rpc/retry.ts';
import type { JobError } from './job-error.ts';
import { type JobUpdate, queryOf, resultOf, type WatchedJob } from './job-stream.ts';

type Deps = Pick<ProducerDeps, 'metadata' | 'clientId'> & { readonly disconnecting?: AbortSignal };

const { watch } = MessageService.method;
/** The gateway sends a heartbeat every 20 s. */
const silenceMs = 45_000;
const backoff = { baseMs: 20, maxMs: 1_000 };

export async function* watchJob(
  deps: Deps,
  queue: string,
  job: WatchedJob,
  signal?: AbortSignal,
): AsyncGenerator<JobUpdate> {
  const { metadata, clientId, disconnecting } = deps;
  const feed = { ...queryOf(job), chunks: true, compact: true };
  let cursor = '';
  for (let attempt = 1; ; attempt++) {
    const ending = new AbortController();
    const sources = [signal, disconnecting].filter((source) => source !== undefined);
    const ended = sources.find(({ aborted }) => aborted);
    if (ended !== undefined) throw cancelled(ended.reason);
    const stops = sources.map((source) => whenAborted(source, () => ending.abort(source.reason)));
    const feeds = [{ topic: queue, job: feed, cursor }];
    const responses = metadata
      .anyChannel()
      .rawServerStream(watch, encodeRequest(watch.input, { feeds, clientId }), { signal: ending.signal });
    const iterator = responses[Symbol.asyncIterator]();
    const next = () =>
      withDeadline(iterator.next(), "waiting for the job's stream", metadata.ports.timers, { timeoutMs: silenceMs });
    try {
      for (let response = await next(); !response.done; response = await next()) {
        for (const { reset, chunks, outcome, ...update } of fromBinary(watch.output, response.value).updates) {
          attempt = 1;
          cursor = update.cursor;
          const result = outcome && (() => resultOf(queue, job, outcomeOf(outcome)));
          yield { isReset: reset, chunks: chunks?.data ?? [], result };
        }
      }
    } catch (thrown) {
      const error = explain(toClientError(thrown));
      metadata.rotate();
      await awaitRetry(
        error,
        { attempt, deadlineMs: Number.POSITIVE_INFINITY, backoff, signal: ending.signal },
        metadata.ports,
      );
    } finally {
      for (const stop of stops) stop();
      ending.abort('finished');
    }
  }
}

function outcomeOf({ ref, state, hasResult, data, error, time }: JobStatus): Parameters<typeof resultOf>[2] {
  const states: Partial<Record<JobState, JobError['state']>> = {
    [JobState.DEAD]: 'dead',
    [JobState.COMPLETED]: 'completed',
    [JobState.CANCELLED]: 'cancelled',
  };
  return {
    ref,
    state: states[state] ?? 'unknown',
    result: hasResult ? data : undefined,
    error,
    addedAtMs: time ? durationMs(time) : 0,
  };
}

function explain(cause: DomainError): DomainError {
  if (cause.code !== 'UNIMPLEMENTED') return cause;
  return new DomainError(cause.code, 'stream() needs the url of a gateway', { cause });
}
