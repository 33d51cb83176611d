/**
 * Calls the coordinator of a group or transactional ID. Without a gateway, the first call goes to any broker, which
 * names the coordinator for the later ones. All these calls are safe to retry.
 */
import type { CallBounds, Metadata } from '../metadata.ts';
import type { Channel, UnaryCall } from './channel.ts';
import { toClientError } from './errors.ts';

export class CoordinatorCalls {
  readonly #metadata: Metadata;
  /** Undefined if the coordinator is unknown, or the last call to it failed without a hint. */
  #coordinator: Channel | undefined;

  constructor(metadata: Metadata) {
    this.#metadata = metadata;
  }

  /** Retries retriable errors until the timeout, and then throws the last error. */
  call<Result>(bounds: CallBounds, run: (channel: Channel, call: UnaryCall) => Promise<Result>): Promise<Result> {
    return this.#metadata.call(bounds, async (any, call) => {
      const channel = this.#coordinator ?? any;
      try {
        const result = await run(channel, call);
        this.#coordinator = channel;
        return result;
      } catch (thrown) {
        const error = toClientError(thrown);
        this.#coordinator = error.retriable ? this.#metadata.hinted(error.leaderHint) : channel;
        throw error;
      }
    });
  }
}
