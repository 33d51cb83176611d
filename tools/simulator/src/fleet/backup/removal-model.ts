/** What the removal trial has written and removed, and so what a restore to any time must and must not have. */
import type { FleetWorld } from '../world.ts';

export const removalTopics = ['messages', 'rows', 'jobs'] as const;
export type RemovalTopic = (typeof removalTopics)[number];

/** The times are those of a correct wall clock, and infinite until the event has happened. */
export interface Item {
  readonly topic: RemovalTopic;
  readonly key: string;
  /** Unique in the trial. */
  readonly value: string;
  offset: number;
  storedMs: number;
  /** When its removal was first requested, or its job began to run. */
  removingMs: number;
  removedMs: number;
}

export interface RestoredTopic {
  readonly topic: RemovalTopic;
  readonly timeMs: number;
  readonly startOffset: number;
  /** The key and value of each record, in order. A tombstone's value is empty. */
  readonly records: readonly (readonly [string, string])[];
  /** What the restore point claims, or 0. */
  readonly cleanTimeMs: number;
}

export const removalRules = {
  keeps: 'a restore has every record that had not been removed at its time',
  staysDeleted: 'a restore brings back no old row',
  isClean: 'a point has no record that was removed before its clean time',
  leaves: 'removed records leave the store within the stated time',
  equals: 'a restored cluster has exactly the remaining records',
} as const;

const never = Number.POSITIVE_INFINITY;
/** Stored times are rounded to milliseconds. */
const roundingMs = 2;

export class RemovalModel {
  readonly items: Item[] = [];
  readonly #world: FleetWorld;

  constructor(world: FleetWorld) {
    this.#world = world;
  }

  add(topic: RemovalTopic, key: string): Item {
    const value = `${topic} ${this.items.length}`.padEnd(100, '.');
    const item = { topic, key, value, offset: never, storedMs: never, removingMs: never, removedMs: never };
    this.items.push(item);
    return item;
  }

  remaining(topic: RemovalTopic): Item[] {
    return this.items.filter((item) => item.topic === topic && item.removingMs === never);
  }

  judge({ topic, timeMs, startOffset, records, cleanTimeMs }: RestoredTopic): void {
    const values = new Set(records.map(([, value]) => value));
    const rows = new Map(topic === 'rows' ? records : []);
    for (const item of this.items.filter((each) => each.topic === topic)) {
      const { key, value, offset, storedMs, removingMs, removedMs } = item;
      const fail = (rule: string): void =>
        this.#world.fail('safety', rule, `the restore to ${timeMs}, clean at ${cleanTimeMs}: ${JSON.stringify(item)}`);
      // A round takes the log's start after its time, so it may lack a job that has finished in between.
      const isTrimmed = topic === 'jobs' && removingMs !== never && offset < startOffset;
      const isDue = storedMs + roundingMs < timeMs && timeMs + roundingMs < removingMs && !isTrimmed;
      if (isDue && !values.has(value)) fail(removalRules.keeps);
      if (removedMs + roundingMs < timeMs && rows.get(key) === value) fail(removalRules.staysDeleted);
      if (removedMs + roundingMs < cleanTimeMs && values.has(value)) fail(removalRules.isClean);
    }
  }
}
