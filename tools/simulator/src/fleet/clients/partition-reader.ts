/**
 * One partition owned by a member, which reads from the group's committed offset, processes records one at a time and
 * commits periodically.
 */
import type { Client } from '@fleetmq/client';
import { isDomainError, type Random } from '@fleetmq/shared';
import type { GroupLedger, MemberRef } from '../checks/group-ledger.ts';
import type { FleetHistory, ReadBatch } from '../checks/history.ts';
import type { PartitionId } from '../world.ts';
import type { GroupCalls } from './group-calls.ts';
import type { Transformer } from './transformer.ts';

export interface ReaderParts {
  readonly client: Client;
  readonly calls: GroupCalls;
  readonly ledger: GroupLedger;
  readonly history: FleetHistory;
  readonly random: Random;
  /** Returns the current member ID and epoch. */
  readonly member: () => MemberRef;
  readonly pass: (ms: number) => Promise<void>;
  /** Undefined if the member only reads, and commits outside transactions. */
  readonly transformer: Transformer | undefined;
}

/** The probability of a commit after each batch. The rest is committed when the member calls `commit`. */
const commitRate = 0.5;

export class PartitionReader {
  readonly place: PartitionId;
  readonly #parts: ReaderParts;
  #consumer: { close(): Promise<void> } | undefined;
  #isStopped = false;
  /** The next offset to read, or -1 if it is not yet known. */
  #position = -1;
  #committed = -1;
  #handling: Promise<unknown> = Promise.resolve();

  constructor(place: PartitionId, parts: ReaderParts) {
    this.place = place;
    this.#parts = parts;
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Resolves once the reader is stopped. */
  async run(): Promise<void> {
    while (!this.#isStopped) {
      try {
        await this.#read();
      } catch (error) {
        if (!isDomainError(error)) throw error;
        await this.#parts.pass(200);
      }
    }
  }

  /** Stops processing records. */
  stop(): void {
    this.#isStopped = true;
    void this.#consumer?.close();
  }

  /** Waits for the current batch, and commits the offset of the processed records. */
  async commit(): Promise<void> {
    const { calls, ledger, member } = this.#parts;
    await this.#handling;
    const offset = this.#position;
    if (offset <= this.#committed) return;
    const who = member();
    const asked = ledger.commits(who, this.place, offset);
    try {
      asked.answered(await calls.commit(who, this.place, offset));
      this.#committed = offset;
    } catch (error) {
      if (!isDomainError(error)) throw error;
    }
  }

  async #read(): Promise<void> {
    const { client, calls, ledger, history } = this.#parts;
    if (this.#position < 0) {
      const asked = ledger.asks(this.place);
      const committed = await calls.committed(this.place);
      asked.answered(committed);
      this.#position = committed;
      this.#committed = committed;
    }
    if (this.#isStopped) return;
    const assignment = [{ ...this.place, from: this.#position }];
    const consumer = client.consumer({ assignment, heartbeatMs: 5_000, outOfRange: 'earliest' });
    this.#consumer = consumer;
    const reader = history.reads({ topic: this.place.topic, from: 'latest', isolation: 'read-committed' });
    const batches = consumer.batches();
    for (;;) {
      const poll = reader.polls();
      const { value: batch } = await batches.next();
      if (batch === undefined || this.#isStopped) {
        poll.ended();
        return;
      }
      poll.ok(batch);
      const handling = this.#handle(batch);
      this.#handling = handling;
      if (await handling) continue;
      // Resume from the group's committed offset, whatever the transaction's outcome was.
      this.#position = -1;
      await consumer.close();
      return;
    }
  }

  async #handle(batch: ReadBatch & { readonly nextOffset: number }): Promise<boolean> {
    const { ledger, random, transformer, member } = this.#parts;
    const { nextOffset } = batch;
    // The records count as delivered even if the transaction's outcome is unknown. The output check covers that case.
    ledger.handled(
      this.place,
      batch.records.map(({ offset }) => offset),
    );
    const holder = () => (this.#isStopped ? undefined : member());
    if (transformer !== undefined && !(await transformer.handle(this.place, batch, nextOffset, holder))) return false;
    this.#position = nextOffset;
    if (transformer !== undefined) this.#committed = nextOffset;
    else if (random.next() < commitRate) void this.commit();
    return true;
  }
}
