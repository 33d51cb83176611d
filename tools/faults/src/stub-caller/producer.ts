/** Produces records outside a transaction, and retries each write until it is acknowledged. */
import type { Write } from './history.ts';
import type { Stubs } from './stubs.ts';
import { Requests, sendAll } from './writes.ts';

export interface ProducerStyle {
  readonly identity: 'key' | 'sequence';
  readonly isStreamed: boolean;
}

export class StubProducer {
  readonly #stubs: Stubs;
  readonly #style: ProducerStyle;
  readonly #requests: Requests;
  #producerId = 0n;

  constructor(stubs: Stubs, style: ProducerStyle) {
    this.#stubs = stubs;
    this.#style = style;
    this.#requests = new Requests(style.identity);
  }

  /** Takes at most one write for each partition. With sequence numbers, calls must not overlap. */
  async send(writes: readonly Write[]): Promise<void> {
    const stubs = this.#stubs;
    if (this.#style.identity === 'sequence' && this.#producerId === 0n) {
      const { producerId } = await stubs.call((options) => stubs.producer.initTransaction({}, options));
      this.#producerId = producerId;
    }
    const requests = writes.map((write) => ({ ...this.#requests.next(write), producerId: this.#producerId }));
    const acknowledged = stubs.history.sends(this, writes);
    acknowledged(await sendAll(stubs, requests, this.#style));
  }
}
