/**
 * Checks the backup of a running cluster: uploads are committed, complete points are complete, and no replica removes
 * what the store lacks. It also keeps copies of the store, as a disaster at that moment would have left it.
 */
import { Archive, type BrokerNode, openEnvelope, type PointName, parsePoint, type Replica } from '@fleetmq/broker/sim';
import { ArchivePointSchema, type ArchivePosition } from '@fleetmq/gen/broker/archive';
import { nodeChecksum } from '@fleetmq/shared/node';
import type { Reference } from '../../controllers/reference.ts';
import type { BrokerSeat } from '../broker-seat.ts';
import type { Phase } from '../checks/convergence.ts';
import type { Deletions } from '../checks/deletions.ts';
import { openClient } from '../clients/open-client.ts';
import { insist } from '../operations.ts';
import { clientNumberOf, type FleetWorld, partitionName } from '../world.ts';
import { isIdleFrame } from './idle-frames.ts';
import { framesOf, Ledger, type LedgerLog, startAt } from './ledger.ts';
import { type Objects, type SimStore, type StoreWatcher, storeOf } from './store.ts';

export interface Disaster {
  readonly objects: Objects;
  readonly atMs: number;
  /** The latest backup time that a broker had reported, or 0. */
  readonly reportedMs: number;
}

export interface BackupParts {
  readonly store: SimStore;
  readonly seats: readonly BrokerSeat[];
  readonly reference: Reference;
  readonly deletions: Deletions;
  readonly lost: ReadonlySet<string>;
}

/** A late write lands within 10 s, and may make the coordinator begin a new term. */
const catchUpMs = 30_000;
/** The fraction of the points and deletions after which a disaster strikes. */
const disasterRate = 0.2;

export class BackupWatch implements StoreWatcher {
  readonly ledger: Ledger;
  readonly disasters: Disaster[] = [];
  /** Every stored point, with the true time at which it was stored. */
  readonly points: (PointName & { readonly storedAtMs: number })[] = [];
  readonly #world: FleetWorld;
  readonly #parts: BackupParts;
  readonly #random: () => number;
  /** The highest offset that any point has covered. */
  readonly #archived = new Map<LedgerLog, number>();
  readonly #series = new Set<number>();
  readonly #brokerTimes: number[] = [];
  #reportedMs = 0;

  constructor(world: FleetWorld, parts: BackupParts) {
    this.#world = world;
    this.#parts = parts;
    this.#random = world.random('disasters').next;
    this.ledger = new Ledger(world, parts.seats, parts.reference);
    parts.store.watcher = this;
  }

  /** Call it after every event. */
  look(): void {
    this.ledger.look((seat, replica, log) => this.#checkRemovals(seat, replica, log));
    for (const { id, life } of this.#parts.seats) {
      if (life?.node !== undefined) this.#checkNotHeld(id, life.node);
      const timeMs = life?.node?.backup.backupTimeMs ?? 0;
      if (timeMs === this.#brokerTimes[id]) continue;
      this.#brokerTimes[id] = timeMs;
      if (timeMs <= this.ledger.nowMs + this.ledger.skewMs) this.#reportedMs = Math.max(this.#reportedMs, timeMs);
    }
  }

  onSent(key: string, bytes: Uint8Array): void {
    if (!/\/(chunks|tails)\//.test(key)) return;
    for (const entry of new Archive(storeOf(new Map()), '', nodeChecksum).indexOf(key, bytes)) {
      const log = this.ledger.logs.get(`${entry.topicId}:${entry.partition}`) as LedgerLog;
      if (this.#parts.lost.has(partitionName(log))) continue;
      const records = framesOf(bytes.subarray(entry.position, entry.position + entry.length)).flatMap(
        (frame) => frame.records,
      );
      const isEqual = records.every(({ offset, content }) => log.contents.get(offset) === content);
      if (isEqual && entry.endOffset <= log.endOffset) continue;
      const text = `${key} has ${partitionName(log)} up to ${entry.endOffset}, which is committed up to ${log.endOffset}`;
      this.#world.fail('safety', 'everything that is uploaded is committed', text);
    }
  }

  onStored(key: string, bytes: Uint8Array): void {
    const { counts } = this.#world;
    const [, directory, name] = key.split('/');
    const point = parsePoint(name ?? '');
    if (name !== undefined) counts.add(`backup: ${point?.isComplete === false ? 'partial ' : ''}${directory}`);
    if (point === undefined) return;
    this.points.push({ ...point, storedAtMs: this.ledger.nowMs });
    const { positions } = openEnvelope(ArchivePointSchema, key, bytes, nodeChecksum);
    for (const [key, log] of this.ledger.logs) {
      const position = positions.find(({ topicId, partition }) => key === `${topicId}:${partition}`);
      if (position !== undefined) this.#onPosition(log, position);
      if (point.isComplete) this.#checkComplete(point, log, Number(position?.cutOffset ?? 0));
    }
    this.#maybeStrike();
  }

  onDeleted(keys: readonly string[]): void {
    for (const key of keys) this.#world.counts.add(`backup: expired ${key.split('/')[1]}`);
    this.#maybeStrike();
  }

  /** An operator waits for the status to show a backup of everything, and then verifies it. */
  catchUpPhase(elapsedMs: number): Phase {
    const { scheduler, fail } = this.#world;
    let wanted: string | undefined = 'no status';
    const operate = async (): Promise<void> => {
      const { backup } = openClient(this.#world, clientNumberOf('backup operator'), true).admin;
      const sinceMs = this.ledger.nowMs + this.ledger.skewMs;
      for (let isDone = false; !isDone; await scheduler.time.pass(500)) {
        const status = await backup.status();
        wanted = JSON.stringify(status);
        isDone = (status?.backupTimeMs ?? 0) >= sinceMs && !status?.problem && status?.laggingPartitionCount === 0;
      }
      const [problem] = (await backup.verify()).problems;
      if (problem !== undefined) fail('safety', verifies, JSON.stringify(problem));
      this.#strike();
      wanted = undefined;
    };
    return {
      name: 'the backup catches up within a bounded time',
      withinMs: elapsedMs + catchUpMs + 2 * this.ledger.skewMs,
      begin: () => void insist(this.#world, operate),
      wants: () => (this.#parts.lost.size > 0 ? undefined : wanted),
    };
  }

  /** Only a lost disk may leave the cluster without a broker that can confirm the newest point. */
  #checkNotHeld(id: number, { backup: { coordinator } }: BrokerNode): void {
    const { hold } = coordinator;
    if (hold === undefined || this.#parts.lost.size > 0) return;
    if (hold.awaitsBroker && this.#world.counts.get('disks wiped') > 0) return;
    this.#world.fail('safety', 'ordinary faults never hold the backup', `broker ${id}: ${hold.message}`);
  }

  #onPosition(log: LedgerLog, { series, baseSeries, endOffset }: ArchivePosition): void {
    const { counts } = this.#world;
    const archived = this.#archived.get(log) ?? 0;
    if (archived > 0 && series !== 0 && !this.#series.has(series)) counts.add('backup: restarted series');
    if (baseSeries !== 0 && !this.#series.has(baseSeries)) counts.add('backup: bases');
    this.#series.add(series).add(baseSeries);
    this.#archived.set(log, Math.max(archived, Number(endOffset)));
  }

  #checkComplete({ timeMs, term, round }: PointName, log: LedgerLog, cutOffset: number): void {
    const { nowMs } = this.ledger;
    if (timeMs > nowMs + this.ledger.skewMs || this.#parts.lost.has(partitionName(log))) return;
    const isDue = (frame: LedgerLog['frames'][number]): boolean =>
      frame.committedAtMs < timeMs - this.ledger.skewMs && (frame.endOffset <= cutOffset || !isIdleFrame(log, frame));
    const dueOffset = log.frames.findLast(isDue)?.endOffset ?? 0;
    if (dueOffset <= Math.max(cutOffset, startAt(log, nowMs))) return;
    const text = `round ${round} of term ${term} has ${partitionName(log)} up to ${cutOffset} instead of ${dueOffset}`;
    this.#world.fail('safety', 'a complete point has everything that was committed before its time', text);
  }

  #checkRemovals({ id }: BrokerSeat, replica: Replica, log: LedgerLog): void {
    const { startOffset = 0, compactedOffset = 0 } = replica.log ?? {};
    const [removedEnd, archived] = [Math.max(startOffset, compactedOffset), this.#archived.get(log) ?? 0];
    if (removedEnd <= archived || removedEnd <= this.#parts.deletions.requestedStart(replica)) return;
    const how = removedEnd === startOffset ? 'deleted' : 'compacted';
    const text = `broker ${id} has ${how} ${partitionName(log)} up to ${removedEnd}, and the store ends at ${archived}`;
    this.#world.fail('safety', `nothing is ${how} before it is archived`, text);
  }

  /** The delay lets the coordinator report its new point. */
  #maybeStrike(): void {
    if (this.#random() < disasterRate) this.#world.scheduler.time.after(this.#random() * 1_000, () => this.#strike());
  }

  #strike(): void {
    const objects = new Map(this.#parts.store.objects);
    this.disasters.push({ objects, atMs: this.ledger.nowMs, reportedMs: this.#reportedMs });
  }
}

export const verifies = 'verification finds no problem';
