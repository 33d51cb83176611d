/** Reports a job's progress while its result is awaited. A client looks up one job at a time, however many it awaits. */
import { pause, Semaphore } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { withSignal } from '../rpc/signals.ts';

/** The options of `queue.result`. */
export interface ResultOptions extends CallBounds {
  /**
   * Receives what the handler has passed to `job.updateProgress`, whenever that has changed. It is checked twice a
   * second, so it can miss values, including the last one. If this throws, `result` rejects with its error.
   */
  onProgress?(progress: unknown): unknown;
}

interface Watch<Result> extends Required<Pick<ResultOptions, 'onProgress'>> {
  readonly wait: (bounds: CallBounds) => Promise<Result>;
  readonly read: (signal: AbortSignal) => Promise<unknown>;
}

const checkMs = 500;
/** Limits a client to 20 lookups a second. */
const gapMs = 50;

const turnsByClient = new WeakMap<Metadata, Semaphore>();

export function withProgress<Result>(metadata: Metadata, watch: Watch<Result>, bounds: CallBounds): Promise<Result> {
  const ended = new AbortController();
  return withSignal([ended.signal, bounds.signal], async (signal) => {
    const result = watch.wait({ ...bounds, signal });
    try {
      return await Promise.race([result, report(metadata, watch, signal).then(() => result)]);
    } finally {
      ended.abort();
    }
  });
}

async function report(metadata: Metadata, { read, onProgress }: Watch<unknown>, signal: AbortSignal): Promise<void> {
  const { timers } = metadata.ports;
  const turns = turnsByClient.get(metadata) ?? new Semaphore(1);
  turnsByClient.set(metadata, turns);
  const lookUp = async (): Promise<unknown> => {
    await pause(timers, gapMs, signal);
    return await read(signal);
  };
  let reported: string | undefined;
  while (!signal.aborted) {
    // The wait for the result reports any error that lasts.
    const progress = await turns.run(lookUp).catch(() => undefined);
    const json = JSON.stringify(progress) ?? reported;
    if (json !== reported && !signal.aborted) await onProgress(progress);
    reported = json;
    await pause(timers, checkMs - gapMs, signal);
  }
}
