/** Reads old records with the production client, and compares each with the ledger. */
import type { Client } from '@fleetmq/client';
import { isDomainError, type Random } from '@fleetmq/shared';
import { type LedgerLog, type LedgerRecord, outcomeOf, stableEndOf } from '../backup/ledger.ts';
import { textOf } from '../checks/history.ts';
import { openClient } from '../clients/open-client.ts';
import { insist, oneOf } from '../operations.ts';
import { clientNumberOf, type FleetWorld, partitionName } from '../world.ts';
import type { TieringParts } from './watch.ts';

type Isolation = 'committed' | 'uncommitted';

const inOrder = 'a tiered log is read completely, once and in order';
const offsetsPerRead = 80;

export class OldReader {
  readonly #world: FleetWorld;
  readonly #parts: TieringParts;
  readonly #random: Random;
  readonly #client: Client;

  constructor(world: FleetWorld, parts: TieringParts) {
    this.#world = world;
    this.#parts = parts;
    this.#random = world.random('old reader');
    this.#client = openClient(world, clientNumberOf('old reader'), this.#random.next() < 0.5);
  }

  /** Reads from the start, or from the offset or the time of a random record, which may have been deleted. */
  async readSome(log: LedgerLog): Promise<void> {
    const records = recordsOf(log, 'uncommitted');
    if (records.length === 0) return;
    const { offset, timestampMs } = oneOf(this.#random, records);
    const position = oneOf(this.#random, ['earliest', offset, new Date(timestampMs)] as const);
    const from = typeof position === 'number' ? position : await this.#locate(log, position);
    const isolation = oneOf<Isolation>(this.#random, ['committed', 'committed', 'uncommitted']);
    await this.#read(log, from, Math.min(from + offsetsPerRead, stableEndOf(log, from)), isolation);
  }

  /** Reads every partition that has a remote log, retrying after errors. */
  async readAll(): Promise<void> {
    const { ledger } = this.#parts;
    for (const log of ledger.logs.values()) {
      if (ledger.remoteOf(log) === undefined) continue;
      await insist(this.#world, async () =>
        this.#read(log, await this.#locate(log, 'earliest'), log.endOffset, 'committed'),
      );
    }
  }

  async #locate(log: LedgerLog, position: 'earliest' | Date): Promise<number> {
    const { topic, partition } = log;
    const [found] = await this.#client.admin.listOffsets([{ topic, partition }], position, {
      isolation: 'uncommitted',
    });
    const offset = found?.offset ?? 0;
    const timeMs = position === 'earliest' ? 0 : position.getTime();
    const start = this.#parts.deletions.allowedStart(log);
    const first = recordsOf(log, 'uncommitted').find((each) => each.offset >= start && each.timestampMs >= timeMs);
    if (timeMs > 0 && this.#isRemote(log, offset)) this.#world.counts.add('tiering: times found in the store');
    // A deposed leader may return its outdated end, so an earlier offset is not wrong.
    if (offset > (first?.offset ?? offset))
      this.#fail(
        'a lookup skips no retained record of its time',
        log,
        `${timeMs} is at ${first?.offset}, not ${offset}`,
      );
    return offset;
  }

  async #read(log: LedgerLog, from: number, until: number, isolation: Isolation): Promise<void> {
    if (from >= until) return;
    const assignment = [{ topic: log.topic, partition: log.partition, from }];
    const maxBytes = oneOf(this.#random, [1_000, 1_000_000]);
    let next = from;
    const expectUpTo = (end: number, read: readonly Described[]): void => {
      const due = recordsOf(log, isolation).filter(({ offset }) => offset >= next && offset < end);
      if (describe(read) !== describe(due))
        this.#fail(inOrder, log, `${isolation} from ${next}: ${describe(read)}, not ${describe(due)}`);
      next = end;
    };
    try {
      for await (const { records } of this.#client.consumer({ assignment, until, isolation, maxBytes }).batches()) {
        if (this.#isRemote(log, next)) this.#world.counts.add('tiering: records read from the store', records.length);
        expectUpTo((records.at(-1)?.offset ?? next - 1) + 1, records);
      }
      expectUpTo(until, []);
    } catch (error) {
      const isRefused = isDomainError(error) && ['OFFSET_OUT_OF_RANGE', 'BACKUP_CORRUPT'].includes(error.code);
      if (isRefused && next >= this.#parts.deletions.allowedStart(log))
        this.#fail(
          'a retained offset is never out of range or corrupt',
          log,
          `${error.code} at ${next}: ${error.message}`,
        );
      throw error;
    }
  }

  #isRemote(log: LedgerLog, offset: number): boolean {
    return offset < (this.#parts.ledger.remoteOf(log)?.endOffset ?? 0);
  }

  #fail(name: string, log: LedgerLog, text: string): void {
    if (!this.#parts.lost.has(partitionName(log))) this.#world.fail('safety', name, `${partitionName(log)}: ${text}`);
  }
}

function recordsOf(log: LedgerLog, isolation: Isolation): LedgerRecord[] {
  return log.frames.flatMap((frame) =>
    isolation === 'uncommitted' || outcomeOf(log, frame) === 'commit' ? frame.records : [],
  );
}

interface Described {
  readonly offset: number;
  readonly value: Uint8Array | null | undefined;
}

function describe(records: readonly Described[]): string {
  return `[${records.map(({ offset, value = null }) => `${offset}:${textOf({ offset, value, headers: [] })}`)}]`;
}
