/**
 * Limits the memory that one request may take once it is decoded, including its nested payloads and its response. Its
 * size on the wire says little about that: four bytes can become an object, and a name can ask for thousands of them.
 */

/** An estimate of the heap that one entry of a request or a response takes. */
export const entryBytes = 128;
const slotBytes = 8;

/** This is not a DomainError, so that no handler mistakes it for the failure of one entry and continues. */
export class BudgetExceeded extends Error {
  constructor(bytesMax: number) {
    super(`a request and its response need more memory than kafka.decoded-bytes (${bytesMax})`);
    this.name = 'BudgetExceeded';
  }
}

export class RequestBudget {
  spentBytes = 0;
  readonly #bytesMax: number;

  constructor(bytesMax: number = Number.POSITIVE_INFINITY) {
    this.#bytesMax = bytesMax;
  }

  /** Throws BudgetExceeded. */
  spend(bytes: number): void {
    this.spentBytes += bytes;
    if (this.spentBytes > this.#bytesMax) throw new BudgetExceeded(this.#bytesMax);
  }

  /** Pays for a part of a response, and returns it. Call this before the next part is built. */
  charge<Part>(part: Part): Part {
    this.spend(sizeOf(part));
    return part;
  }
}

function sizeOf(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return value.length;
  if (typeof value !== 'object' || value === null) return 0;
  let bytes = Array.isArray(value) ? value.length * slotBytes : entryBytes;
  for (const item of Object.values(value)) bytes += sizeOf(item);
  return bytes;
}
