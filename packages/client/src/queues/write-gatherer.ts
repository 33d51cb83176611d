/**
 * Gathers the chunks of a worker's runs, so that they share requests. A producer sends whenever its server is idle, so hundreds of
 * answers would otherwise cost a request, and a sync of the disk, for every few tokens.
 *
 * A chunk is sent at once if none has been sent recently, or if its handler is waiting for it. Chunks always keep their order.
 */
import type { Clock, Timer, Timers } from '@fleetmq/shared';

const gapMs = 10;

export class WriteGatherer {
  readonly #ports: { readonly clock: Clock; readonly timers: Timers };
  #held: (() => void)[] = [];
  #timer: Timer | undefined;
  #sentAtMs = Number.NEGATIVE_INFINITY;

  constructor(ports: { readonly clock: Clock; readonly timers: Timers }) {
    this.#ports = ports;
  }

  /** `send` must not throw. */
  add(send: () => Promise<void>, isUrgent: boolean): Promise<void> {
    const { clock, timers } = this.#ports;
    return new Promise((resolve) => {
      this.#held.push(() => resolve(send()));
      const waitMs = this.#sentAtMs + gapMs - clock.monotonicMs();
      if (isUrgent || waitMs <= 0) this.#flush();
      else this.#timer ??= timers.after(Math.ceil(waitMs), () => this.#flush());
    });
  }

  #flush(): void {
    const held = this.#held;
    this.#held = [];
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#sentAtMs = this.#ports.clock.monotonicMs();
    for (const send of held) send();
  }
}
