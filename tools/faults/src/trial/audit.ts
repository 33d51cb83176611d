/**
 * Audits the disks after each round, once all replicas are back in sync:
 * - Every acknowledged record is at its offset, below the high watermark that the leader reports.
 * - Below the high watermark, all replicas' logs are byte-identical.
 * - A producer's records appear once each, in the order in which it sent them.
 * - Whatever an earlier round found is still there (`checkAll`, at the end).
 *
 * Each round reads only what was written since the previous one. A finding names the topic, partition, offset and
 * round.
 */
import * as path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Client, TopicDescription } from '@fleetmq/client/node';
import type { Findings } from '../chaos/findings.ts';
import { hangMs } from '../hang-limit.ts';
import type { Acknowledgments } from './acknowledgments.ts';
import type { TrialFleet } from './fleet.ts';
import { readValue } from './load.ts';
import { differenceOf, readStoredLog, recordsOfFrame, type StoredLog } from './stored-frames.ts';
import { type PartitionView, partitionName, topics } from './topics.ts';

export interface AuditOptions {
  readonly fleet: TrialFleet;
  readonly client: Client;
  readonly acknowledgments: Acknowledgments;
  readonly findings: Findings;
}

/**
 * Comparisons are retried, because a replica that was just in sync may have fallen behind and be truncating its log.
 */

/** The contents of a partition that earlier rounds have verified. */
interface Known {
  /** The values, indexed by offset. */
  readonly values: string[];
  /** The number of each producer's last value. */
  readonly lastNumbers: Map<string, number>;
}

interface Deviation {
  readonly offset: number;
  readonly text: string;
}

export class Audit {
  readonly #options: AuditOptions;
  readonly #known = new Map<string, Known>();
  /** The number of records compared. */
  records = 0;
  /** The number of bytes compared, counting one replica. */
  bytes = 0;

  constructor(options: AuditOptions) {
    this.#options = options;
  }

  /** Checks the records written since the last call. `where` names the round. */
  async check(where: string): Promise<void> {
    for (const { name } of topics) {
      const description = await this.#options.client.admin.topics.describe(name);
      for (const partition of description.topic.partitions) await this.#checkPartition(description, partition, where);
    }
  }

  /** Rechecks every log from the start. */
  async checkAll(where: string): Promise<void> {
    for (const { name } of topics) {
      const { topic } = await this.#options.client.admin.topics.describe(name);
      for (const { partition, replicas } of topic.partitions) {
        const place = partitionName(name, partition);
        const { values } = this.#knownOf(place);
        const range = { from: 0, end: values.length };
        const log = await this.#whenEqual(logFolder(topic.topicId, partition), replicas, range, `${place} ${where}`);
        const found = [...readAll(log)].findIndex(([offset, value]) => values[offset] !== value);
        if (found >= 0)
          this.#found(place, found, where, `no longer holds ${values[found]}, which an earlier round found there`);
      }
    }
  }

  async #checkPartition({ topic }: TopicDescription, view: PartitionView, where: string): Promise<void> {
    const { client, acknowledgments } = this.#options;
    const { partition, replicas } = view;
    const place = partitionName(topic.name, partition);
    const known = this.#knownOf(place);
    const promisedEnd = acknowledgments.endOf(place);
    const [listing] = await client.admin.listOffsets([{ topic: topic.name, partition }], 'latest', {
      isolation: 'uncommitted',
    });
    const end = listing?.offset ?? 0;
    const mustReach = Math.max(promisedEnd, known.values.length);
    if (end < mustReach) {
      this.#found(
        place,
        end,
        where,
        `ends the committed log, but records up to ${mustReach - 1} were acknowledged or read`,
      );
      return;
    }
    const range = { from: known.values.length, end };
    const log = await this.#whenEqual(logFolder(topic.topicId, partition), replicas, range, `${place} ${where}`);
    for (const frame of log.frames) this.bytes += frame.bytes.length;
    const disordered = [...readAll(log)].flatMap(([offset, value]) => takeRecord(known, offset, value));
    this.records += known.values.length - range.from;
    const lost = acknowledgments.takeBelow(place, known.values.length).flatMap(([offset, value]) => {
      const stored = known.values[offset];
      return stored === value ? [] : { offset, text: `was acknowledged for ${value}, but holds ${stored}` };
    });
    for (const all of [disordered, lost]) this.#foundFirst(place, all, where);
  }

  /** Waits until all replicas' logs are identical, and returns the first. A timeout also records a finding. */
  async #whenEqual(
    folder: string,
    replicas: readonly number[],
    range: { readonly from: number; readonly end: number },
    where: string,
  ): Promise<StoredLog> {
    const { fleet, findings } = this.#options;
    const deadlineMs = performance.now() + hangMs;
    for (;;) {
      const logs = new Map(replicas.map((id) => [id, readStoredLog(path.join(fleet.diskFolder(id), folder), range)]));
      const difference = differenceOf(logs);
      const [log] = logs.values();
      if (difference === undefined) return log as StoredLog;
      if (performance.now() > deadlineMs) {
        findings.add(`${where}: the replicas differ below ${range.end}: ${difference}`);
        return log as StoredLog;
      }
      await delay(100);
    }
  }

  #knownOf(place: string): Known {
    return this.#known.getOrInsertComputed(place, () => ({ values: [], lastNumbers: new Map() }));
  }

  /** Reports only the deviation with the lowest offset, and counts the rest. */
  #foundFirst(place: string, all: readonly Deviation[], where: string): void {
    const [first] = all.toSorted((left, right) => left.offset - right.offset);
    if (first === undefined) return;
    const others = all.length === 1 ? '' : ` (and ${all.length - 1} more like this)`;
    this.#found(place, first.offset, where, first.text + others);
  }

  #found(place: string, offset: number, where: string, what: string): void {
    this.#options.findings.add(`${place} ${where}: offset ${offset} ${what}`);
  }
}

/** Adds the next record to the known ones, and checks its producer's order. */
function takeRecord({ values, lastNumbers }: Known, offset: number, value: string): readonly Deviation[] {
  const [producer = '', number] = value.split('-');
  const last = lastNumbers.get(producer) ?? -1;
  lastNumbers.set(producer, Math.max(last, Number(number)));
  values[offset] = value;
  if (Number(number) > last) return [];
  return [{ offset, text: `holds ${value} after ${producer}-${last}: duplicated or out of order` }];
}

function* readAll({ frames }: StoredLog): Generator<readonly [offset: number, value: string]> {
  for (const frame of frames) for (const [offset, value] of recordsOfFrame(frame)) yield [offset, readValue(value)];
}

function logFolder(topicId: string, partition: number): string {
  return path.join('partitions', `${topicId}-${partition}`);
}
