/**
 * Warns once when a new client has failed to reach every given address, because its retries are otherwise silent until the
 * timeout. It never warns after a server has responded, or while another address may still work.
 */
import { connectionFaultOf } from '@fleetmq/shared';
import { toClientError } from '../rpc/errors.ts';
import type { Interceptor } from '../rpc/interceptor.ts';

export class UnreachableWarning {
  /** The given addresses that have not failed yet. It is empty once there is nothing more to report. */
  readonly #remaining: Set<string>;
  readonly #reasons: string[] = [];

  constructor(addresses: readonly string[]) {
    this.#remaining = new Set(addresses);
  }

  /** Only typed calls are watched, since a client's first call is always one. */
  watch(address: string): Interceptor {
    return {
      unary: (next) => (request) =>
        this.#remaining.size === 0 || request.isRaw ? next(request) : this.#observe(address, next(request)),
    };
  }

  async #observe(address: string, called: Promise<object>): Promise<object> {
    try {
      const response = await called;
      this.#remaining.clear();
      return response;
    } catch (thrown) {
      this.#noteFailure(address, thrown);
      throw thrown;
    }
  }

  #noteFailure(address: string, thrown: unknown): void {
    const error = toClientError(thrown);
    if (!error.retriable || connectionFaultOf(error) === undefined || !this.#remaining.delete(address)) return;
    this.#reasons.push(error.message);
    if (this.#remaining.size > 0) return;
    const advice = 'Check the address, or start a local server with "fleetmq server"';
    console.warn(`fleetmq: ${this.#reasons.join('; ')}. Retrying until the timeout. ${advice}.`);
  }
}
