/** Lets a test decide when a client's deadline passes, so that the work before it can take as long as it needs. */
import type { Clock, DomainError } from '@fleetmq/shared';
import { connect, type Producer, type ProducerOptions } from '../node.ts';

/** Only a skip reaches a timeout of this length. */
export const distantMs = 600_000;

/** The machine's clock, whose monotonic time can jump ahead. */
export class SkippingClock implements Clock {
  #skippedMs = 0;

  monotonicMs(): number {
    return performance.now() + this.#skippedMs;
  }

  wallMs(): number {
    return Date.now();
  }

  skip(ms: number): void {
    this.#skippedMs += ms;
  }
}

/** Returns a producer whose delivery timeout passes as soon as an attempt fails with `code`. `stack` closes its client. */
export async function producerGivingUpOn(
  stack: AsyncDisposableStack,
  url: string,
  code: DomainError['code'],
  options: Pick<ProducerOptions, 'compression'> = {},
): Promise<Producer> {
  const clock = new SkippingClock();
  const client = stack.use(await connect({ url, clock }));
  return client.producer({
    ...options,
    deliveryTimeoutMs: distantMs,
    onRetry: ({ error }) => {
      if (error.code === code) clock.skip(distantMs);
    },
  });
}
