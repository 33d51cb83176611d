/**
 * Decides whether a cluster of servers is advancing, from successive listings. A listing that merely differs from the last one is
 * not progress: a stuck cluster can alternate between activities, and its applications still write records and create topics.
 */
import type { ServerListing } from '@fleetmq/client';

export class ServerProgress {
  #advances = 0;
  #last: ServerListing | undefined;
  /** Each step counts only once, so that a cluster that repeats its steps is stalled. */
  readonly #steps = new Set<string>();
  /** The byte counts that were reached since the last step. */
  readonly #byteCounts = new Set<number>();
  #fewestBytesLeft = Number.POSITIVE_INFINITY;

  /** The number of listings that have shown progress. */
  get advances(): number {
    return this.#advances;
  }

  observe(listing: ServerListing): void {
    const last = this.#last ?? listing;
    this.#last = listing;
    const hasStepped = this.#noteSteps(listing, last);
    if (hasStepped) {
      this.#byteCounts.clear();
      this.#fewestBytesLeft = Number.POSITIVE_INFINITY;
    }
    const hasCopied = this.#noteBytes(listing, last);
    if (hasStepped || hasCopied) this.#advances++;
  }

  #noteSteps(listing: ServerListing, last: ServerListing): boolean {
    const knownCount = this.#steps.size;
    // A change of the members or voters brings new work, whose steps can equal earlier ones.
    const members = listing.servers.map(({ id, state, isVoter }) => `${id} ${state} ${isVoter}`).join();
    this.#steps.add(members);
    if (!listing.isWaiting) this.#steps.add(`${members}: ${listing.activity}`);
    const pending = pendingPartitionsOf(listing);
    if (pending < pendingPartitionsOf(last)) this.#steps.add(`${members}: ${pending} pending`);
    return this.#steps.size > knownCount;
  }

  #noteBytes({ copiedBytes, totalBytes, isWaiting }: ServerListing, last: ServerListing): boolean {
    if (totalBytes === 0) return false;
    const bytesLeft = totalBytes - copiedBytes;
    const isCloser = bytesLeft < this.#fewestBytesLeft;
    this.#fewestBytesLeft = Math.min(bytesLeft, this.#fewestBytesLeft);
    const hasGrown = copiedBytes > last.copiedBytes && !this.#byteCounts.has(copiedBytes);
    this.#byteCounts.add(copiedBytes);
    // While a batch waits for a dead server, its other replicas still copy new records.
    return hasGrown && (isCloser || !isWaiting);
  }
}

function pendingPartitionsOf({ totalPartitions, donePartitions }: ServerListing): number {
  return totalPartitions - donePartitions;
}
