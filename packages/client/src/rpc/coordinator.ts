/**
 * Calls the coordinator of a group or transactional ID. Without a gateway, the first call goes to any broker, which
 * names the coordinator for the later ones. All these calls are safe to retry.
 */
import type { CallBounds, Metadata } from '../metadata.ts';
import type { Channel, UnaryCall } from './channel.ts';
import { toClientError } from './errors.ts';

export class CoordinatorCalls {
  readonly #metadata: Metadata;
  /** Undefined: not known, or the last one failed. */
  #coordinator: Channel | undefined;

  constructor(metadata: Metadata) {
    this.#metadata = metadata;
  }

  /** Repeats what is retriable until the time is over; then it throws the last error. */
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
