/**
 * Sends the large request bodies of a connection one after another. HTTP/2 would interleave their frames, so that all of them
 * arrive as late as the last. A client that pipelines requests would then get its responses in bursts, with both sides idle
 * in between.
 *
 * A body that the peer does not read delays the next one by at most `patienceMs`.
 */
const patienceMs = 100;
/** A smaller body does not wait, because it is only a few frames and its caller may be sensitive to latency. */
export const longBodyBytes = 64 * 1024;

export class BodyTurns {
  readonly #waiting: (() => Promise<void>)[] = [];
  #isTaken = false;

  /**
   * Queues `send`, or calls it immediately if no other body is being sent. It must resolve once its body has been sent or
   * abandoned, and must not throw.
   */
  take(send: () => Promise<void>): void {
    if (this.#isTaken) this.#waiting.push(send);
    else void this.#run(send);
  }

  async #run(first: () => Promise<void>): Promise<void> {
    this.#isTaken = true;
    for (let send: typeof first | undefined = first; send !== undefined; send = this.#waiting.shift()) {
      await withPatience(send());
    }
    this.#isTaken = false;
  }
}

async function withPatience(sent: Promise<void>): Promise<void> {
  const patience = Promise.withResolvers<void>();
  const timer = setTimeout(patience.resolve, patienceMs);
  await Promise.race([sent, patience.promise]);
  clearTimeout(timer);
}
