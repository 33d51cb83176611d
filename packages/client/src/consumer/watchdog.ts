/** Aborts a stream that receives no bytes for too long. It is suspended while the consumer itself is not reading. */
import { DomainError, type Timer } from '@fleetmq/shared';
import type { ClientPorts } from '../rpc/ports.ts';

export class Watchdog {
  readonly #silenceMs: number;
  readonly #abort: AbortController;
  readonly #address: string;
  readonly #ports: Pick<ClientPorts, 'clock' | 'timers'>;
  #timer: Timer | undefined;
  #heardAtMs = 0;
  #isResting = false;
  hasFired = false;

  constructor(
    silenceMs: number,
    abort: AbortController,
    address: string,
    ports: Pick<ClientPorts, 'clock' | 'timers'>,
  ) {
    this.#silenceMs = silenceMs;
    this.#abort = abort;
    this.#address = address;
    this.#ports = ports;
    this.watch();
  }

  /** Records activity. It does not reset the timer, because many chunks may arrive each second. */
  hear(): void {
    this.#heardAtMs = this.#ports.clock.monotonicMs();
  }

  watch(): void {
    this.hear();
    this.#isResting = false;
    this.#timer ??= this.#checkAfter(this.#silenceMs);
  }

  /** Suspends the watchdog until the next `watch`. This runs for every response, so it also leaves the timer alone. */
  rest(): void {
    this.#isResting = true;
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #checkAfter(ms: number): Timer {
    return this.#ports.timers.after(ms, () => {
      this.#timer = undefined;
      if (this.#isResting) return;
      const leftMs = this.#heardAtMs + this.#silenceMs - this.#ports.clock.monotonicMs();
      if (leftMs > 0) this.#timer = this.#checkAfter(leftMs);
      else this.#bark();
    });
  }

  #bark(): void {
    this.hasFired = true;
    const text = `the subscription at ${this.#address} was silent for ${this.#silenceMs} ms`;
    this.#abort.abort(new DomainError('NOT_AVAILABLE', text));
  }
}
