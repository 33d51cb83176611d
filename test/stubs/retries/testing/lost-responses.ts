/** Loses responses on their way to an in-process gateway, after the broker or controller has done the work. */
import { mock } from 'node:test';
import type { DescMethod } from '@bufbuild/protobuf';
import { createLaneTransport } from '@fleetmq/rpc';
import { DomainError } from '@fleetmq/shared';

/** What a transport reports when its connection breaks during a call. */
function connectionLost(): DomainError {
  return new DomainError('NOT_AVAILABLE', 'the test has lost this response', { outcomeUnknown: true });
}

/** Intercepts the transport that all nodes in this process use, so create it before they start. */
export class LostResponses {
  #method: string | undefined;

  constructor() {
    // A transport connects only when it is called.
    const prototype = Object.getPrototypeOf(createLaneTransport({ baseUrl: 'http://127.0.0.1:1' }));
    const claim = (method: DescMethod): boolean => this.#claim(method);
    for (const name of ['unary', 'rawUnary']) {
      const send = prototype[name];
      mock.method(prototype, name, async function (method: DescMethod, ...rest: unknown[]) {
        // The gateway's call starts before any call that a broker makes in order to serve it.
        const isLost = claim(method);
        const response = send.call(this, method, ...rest);
        if (!isLost) return await response;
        await Promise.allSettled([response]);
        throw connectionLost();
      });
    }
    const open = prototype.rawBidi;
    mock.method(prototype, 'rawBidi', function (method: DescMethod, options: unknown) {
      const call = open.call(this, method, options);
      return method.name === 'ProduceStream'
        ? { ...call, responses: untilLost(call.responses, () => claim(method)) }
        : call;
    });
  }

  /** Runs `work`, and loses the first response to the method with this name. Throws if `work` causes no such call. */
  async during<Result>(method: string, work: () => Promise<Result>): Promise<Result> {
    this.#method = method;
    try {
      const result = await work();
      if (this.#method !== undefined) throw new Error(`the gateway has not called ${method}`);
      return result;
    } finally {
      this.#method = undefined;
    }
  }

  #claim({ name }: DescMethod): boolean {
    if (name !== this.#method) return false;
    this.#method = undefined;
    return true;
  }
}

async function* untilLost(responses: AsyncIterable<Uint8Array>, isLost: () => boolean): AsyncGenerator<Uint8Array> {
  for await (const response of responses) {
    if (isLost()) throw connectionLost();
    yield response;
  }
}
