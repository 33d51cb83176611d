/**
 * Splits a connection's bytes into requests. Memory is counted as bytes arrive and never by a declared size, so a client
 * that announces a large request and stalls costs nothing.
 */
import { sizeBytes } from '@fleetmq/kafka';
import type { KafkaSocket } from '@fleetmq/rpc';
import { concatBytes, viewOf } from '@fleetmq/shared';
import { freeBytes, MemoryAccount, type RequestMemory } from './request-memory.ts';

/** Its methods return undefined if the connection ends first. */
export class RequestReader {
  readonly #socket: KafkaSocket;
  readonly #memory: RequestMemory;
  readonly #account: MemoryAccount;
  #chunks: Uint8Array[] = [];

  /** `evict` must close the connection. */
  constructor(socket: KafkaSocket, memory: RequestMemory, evict: () => void) {
    this.#socket = socket;
    this.#memory = memory;
    this.#account = new MemoryAccount(evict);
  }

  /** The memory of the requests that have no response yet. */
  get heldBytes(): number {
    return this.#account.completeBytes;
  }

  async readSize(): Promise<number | undefined> {
    if (!this.#has(sizeBytes) && !(await this.#fill(sizeBytes))) return undefined;
    return viewOf(this.#take(sizeBytes, 0)).getUint32(0);
  }

  /** Returns the first bytes of the request without consuming them. */
  async peek(bytes: number): Promise<Uint8Array | undefined> {
    return (await this.#fill(bytes)) ? this.#front(bytes) : undefined;
  }

  /** The request counts against the memory until `release`. */
  async read(size: number): Promise<Uint8Array | undefined> {
    return this.#has(size) || (await this.#fill(size)) ? this.#take(size, size) : undefined;
  }

  /** Counts further memory of a request until `release`. */
  hold(bytes: number): void {
    this.#memory.add(this.#account, 0, bytes);
  }

  release(bytes: number): void {
    this.#memory.add(this.#account, 0, -bytes);
  }

  /** Releases everything. Call it once no request is in progress. */
  close(): void {
    this.#memory.add(this.#account, -this.#account.partialBytes, -this.#account.completeBytes);
  }

  #has(bytes: number): boolean {
    return this.#account.partialBytes >= bytes;
  }

  async #fill(bytes: number): Promise<boolean> {
    const [memory, account] = [this.#memory, this.#account];
    const { closed } = this.#socket;
    const isSmall = (): boolean => bytes === sizeBytes || account.completeBytes + bytes <= freeBytes;
    while (!this.#has(bytes)) {
      while (!isSmall() && !memory.admits(account) && !closed.aborted) await memory.changed(account, closed);
      const chunk = await this.#socket.read();
      if (chunk === undefined) break;
      this.#chunks.push(chunk);
      memory.add(account, chunk.length, 0);
    }
    memory.endExemption(account);
    return this.#has(bytes);
  }

  #front(bytes: number): Uint8Array {
    if ((this.#chunks[0]?.length ?? -1) < bytes) this.#chunks = [concatBytes(this.#chunks)];
    return (this.#chunks[0] as Uint8Array).subarray(0, bytes);
  }

  #take(bytes: number, heldBytes: number): Uint8Array {
    const taken = this.#front(bytes);
    const rest = (this.#chunks.shift() as Uint8Array).subarray(bytes);
    // A view of the rest would keep a large request in memory after its release.
    if (rest.length > 0) this.#chunks.unshift(bytes > 16 * freeBytes ? new Uint8Array(rest) : rest);
    this.#memory.add(this.#account, -bytes, heldBytes);
    return taken;
  }
}
