/**
 * Checks the remote logs in the controllers' metadata against the ledger and the store, and tells `Deletions` how far
 * they allow the local logs to be deleted.
 */
import { borrowedSpans, parseRemote, type RemoteName } from '@fleetmq/broker/sim';
import type { RemoteLog } from '@fleetmq/metadata';
import type { Reference } from '../../controllers/reference.ts';
import { type Ledger, type LedgerLog, stableEndOf } from '../backup/ledger.ts';
import type { SimStore } from '../backup/store.ts';
import type { Deletions } from '../checks/deletions.ts';
import { type FleetWorld, partitionName } from '../world.ts';

export interface TieringParts {
  readonly store: SimStore;
  readonly ledger: Ledger;
  readonly reference: Reference;
  readonly deletions: Deletions;
  readonly lost: ReadonlySet<string>;
}

/** The size of a frame with one record. Retention also counts uncommitted records, which the ledger lacks. */
const recordBytesMax = 256;

export class RemoteWatch {
  readonly #world: FleetWorld;
  readonly #parts: TieringParts;
  readonly #ends = new Map<LedgerLog, number>();
  #version = 0;
  #objects = 0;

  constructor(world: FleetWorld, parts: TieringParts) {
    this.#world = world;
    this.#parts = parts;
  }

  /** Call it after every event, before the fleet's invariants. */
  look(): void {
    const { store, ledger, reference, deletions, lost } = this.#parts;
    if (reference.image.version === this.#version && store.objects.size === this.#objects) return;
    [this.#version, this.#objects] = [reference.image.version, store.objects.size];
    for (const log of ledger.logs.values()) {
      const remote = ledger.remoteOf(log);
      if (remote === undefined || lost.has(partitionName(log))) continue;
      this.#checkStart(log, remote);
      this.#checkEnd(log, remote);
      this.#checkStored(log, remote);
      deletions.offloaded(log, remote);
    }
  }

  #checkStart(log: LedgerLog, { startOffset }: RemoteLog): void {
    const { deletions, ledger } = this.#parts;
    const { cleanup, changes, retentionBytes, retentionMs } = this.#world.seed;
    const allowed = deletions.allowedStart(log);
    if (startOffset <= allowed) return;
    this.#world.counts.add('tiering: deletions by retention');
    const leftBytes = bytesFrom(log, startOffset) + (deletions.appendedEnd(log) - log.endOffset) * recordBytesMax;
    if ((cleanup === 'bytes' || changes.includes('cleanup')) && leftBytes >= retentionBytes) return;
    // A timestamp can come from a clock that is ahead, but no record is younger than its commit.
    const timesMs = log.frames.flatMap(({ records, committedAtMs }) =>
      records
        .filter(({ offset }) => offset >= allowed && offset < startOffset)
        .map(({ timestampMs }) => Math.min(timestampMs, committedAtMs)),
    );
    const ageMs = ledger.nowMs - Math.max(...timesMs);
    // One broker's clock dates the append, and another's the deletion.
    if (cleanup === 'age' && ageMs + 2 * ledger.skewMs > retentionMs) return;
    const text = `it begins at ${startOffset}: ${leftBytes} bytes are left, and a deleted record was ${ageMs} ms old`;
    this.#fail('only retention and DeleteRecords move the start of a tiered log', log, text);
  }

  #checkEnd(log: LedgerLog, { startOffset, endOffset, spans }: RemoteLog): void {
    // A restore appends the markers of borrowed records later.
    const restoredEnd = spans.findLast(({ producerIdShift }) => producerIdShift !== undefined)?.endOffset ?? 0;
    const from = Math.max(startOffset, restoredEnd, this.#ends.get(log) ?? 0);
    if (endOffset <= from) return;
    this.#ends.set(log, endOffset);
    this.#world.counts.add('tiering: objects committed');
    const stableEnd = stableEndOf(log, from);
    if (endOffset > stableEnd)
      this.#fail('a remote log ends by the last stable offset', log, `${endOffset} is past ${stableEnd}`);
  }

  #checkStored(log: LedgerLog, remote: RemoteLog): void {
    const { store } = this.#parts;
    const { startOffset, endOffset } = remote;
    const intact = objectsOf(store, log).filter(({ key }) => !store.damaged.has(key));
    let next = startOffset;
    for (const each of [...intact, ...borrowedSpans(remote)].sort((a, b) => a.endOffset - b.endOffset)) {
      if (each.startOffset <= next) next = Math.max(next, each.endOffset);
    }
    if (next < endOffset) this.#fail('the store has all of a remote log intact', log, `it lacks offset ${next}`);
  }

  #fail(name: string, log: LedgerLog, text: string): void {
    this.#world.fail('safety', name, `${partitionName(log)}: ${text}`);
  }
}

/** Returns all of the partition's remote objects, ordered by their end offsets. */
export function objectsOf(
  { objects }: SimStore,
  { topicId, partition }: LedgerLog,
): (RemoteName & { readonly key: string })[] {
  return [...objects.keys()].sort().flatMap((key) => {
    const name = parseRemote(key.split(`/remote/${topicId}-${partition}/`)[1] ?? '');
    return name === undefined ? [] : { ...name, key };
  });
}

export function bytesFrom({ frames }: LedgerLog, offset: number): number {
  return frames.reduce((sum, { endOffset, size }) => sum + (endOffset > offset ? size : 0), 0);
}
