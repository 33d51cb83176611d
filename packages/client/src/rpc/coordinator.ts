/**
 * Calls the coordinator of a group or transactional ID. Without a gateway, the first call goes to any broker, which
 * names the coordinator for the later ones. All these calls are safe to retry.
 */
import { MetadataService } from '@fleetmq/gen/client/metadata';
import type { CallBounds } from '../options/call-bounds.ts';
import type { Channel, UnaryCall } from './channel.ts';
import { toClientError } from './errors.ts';
import { lateMs, type Metadata } from './metadata.ts';
import { withSignal } from './signals.ts';

type Run<Result> = (channel: Channel, call: UnaryCall) => Promise<Result>;

export class CoordinatorCalls {
  readonly #metadata: Metadata;
  /** Undefined if the coordinator is unknown, or the last call to it failed without a hint. */
  #coordinator: Channel | undefined;
  #probeMs = 2 * lateMs;

  constructor(metadata: Metadata) {
    this.#metadata = metadata;
  }

  /** Retries retriable errors until the timeout, and then throws the last error. */
  call<Result>(bounds: CallBounds, run: Run<Result>): Promise<Result> {
    return this.#metadata.call(bounds, async (any, call) => {
      const channel = this.#coordinator ?? any;
      const isGuess = this.#coordinator === undefined && !this.#metadata.viaGateway;
      try {
        const result = await (isGuess ? this.#guess(channel, call, run) : run(channel, call));
        this.#coordinator = channel;
        return result;
      } catch (thrown) {
        const error = toClientError(thrown);
        this.#coordinator = error.retriable ? this.#metadata.hinted(error.leaderHint) : channel;
        throw error;
      }
    });
  }

  /** Abandons a late attempt if its broker does not respond to a trivial call either, because it may be frozen. */
  #guess<Result>(channel: Channel, call: UnaryCall, run: Run<Result>): Promise<Result> {
    const abandoned = new AbortController();
    return withSignal([call.signal, abandoned.signal], (signal) => {
      const timer = this.#metadata.ports.timers.after(lateMs, () => {
        // A broker that is merely slow gets more time at each turn.
        const probe = { timeoutMs: this.#probeMs, signal };
        channel.unary(MetadataService.method.getClusterMetadata, {}, probe).catch((thrown: unknown) => {
          if (toClientError(thrown).code !== 'TIMEOUT') return;
          this.#probeMs = 2 * probe.timeoutMs;
          abandoned.abort(toClientError(thrown));
        });
      });
      return run(channel, { ...call, signal })
        .catch((thrown: unknown) => Promise.reject(abandoned.signal.reason ?? thrown))
        .finally(() => timer.cancel());
    });
  }
}
