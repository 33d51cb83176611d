/**
 * Orders the responses of a ProduceStream across partitions. A caller that sets no correlation_id can only pair the n-th
 * response with the n-th request, so those responses keep the order of their requests. A response with an ID waits only if an
 * earlier one of its partition is waiting here, because the order within a partition must hold too.
 */

interface Slot {
  readonly partitionKey: string;
  isReady: boolean;
}

/** `Request` is an object that identifies one request of the stream. The stream's window limits how many are held. */
export class ResponseOrder<Request extends object> {
  readonly #send: (request: Request) => void;
  /** In the order of the requests. */
  readonly #slots = new Map<Request, Slot>();
  /** The number of slots of each partition. */
  readonly #counts = new Map<string, number>();

  /** `send` is called once for each request, when its response may be sent. */
  constructor(send: (request: Request) => void) {
    this.#send = send;
  }

  /** Call this for every request, in the order of the stream. */
  add(request: Request, partitionKey: string, correlationId: bigint): void {
    const count = this.#counts.get(partitionKey) ?? 0;
    if (correlationId !== 0n && count === 0) return;
    this.#slots.set(request, { partitionKey, isReady: false });
    this.#counts.set(partitionKey, count + 1);
  }

  /** Call this when a request has its response, and so have all earlier requests of its partition. */
  complete(request: Request): void {
    const slot = this.#slots.get(request);
    if (slot === undefined) {
      this.#send(request);
      return;
    }
    slot.isReady = true;
    for (const [first, { partitionKey, isReady }] of this.#slots) {
      if (!isReady) break;
      this.#slots.delete(first);
      this.#countDown(partitionKey);
      this.#send(first);
    }
  }

  #countDown(partitionKey: string): void {
    const left = (this.#counts.get(partitionKey) as number) - 1;
    if (left === 0) this.#counts.delete(partitionKey);
    else this.#counts.set(partitionKey, left);
  }
}
