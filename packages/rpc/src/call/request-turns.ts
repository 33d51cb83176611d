/**
 * Lets a server with little memory limit how many large requests it reads at once. Flow control holds back the others. A turn lasts
 * until the request has its response, because the handler holds the request until then.
 */
import { ordinaryBufferBytesMax } from '@fleetmq/shared/internal';

export interface TurnSource {
  /** Resolves with the function that ends the turn. Rejects with the signal's reason. */
  take(signal: AbortSignal): Promise<() => void>;
}

export function isLargeRequest(bytes: number): boolean {
  return bytes > ordinaryBufferBytesMax;
}

/** The turns of one call. */
export class RequestTurns {
  readonly #source: TurnSource;
  readonly #signal: AbortSignal;
  /** Oldest first. */
  readonly #ends: (() => void)[] = [];
  #isClosed = false;

  constructor(source: TurnSource, signal: AbortSignal) {
    this.#source = source;
    this.#signal = signal;
  }

  /** Also resolves if the call fails first. */
  async take(): Promise<void> {
    const end = await this.#source.take(this.#signal).catch(() => undefined);
    if (end === undefined) return;
    if (this.#isClosed) end();
    else this.#ends.push(end);
  }

  endOldest(): void {
    this.#ends.shift()?.();
  }

  close(): void {
    this.#isClosed = true;
    for (const end of this.#ends.splice(0)) end();
  }
}
