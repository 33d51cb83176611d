/**
 * Builds groups from their records. State changes only here, both for live calls and for the replay after a failover.
 */
import { formatTopicPartition } from '@fleetmq/shared';
import { memoryOf } from './offset-room.ts';
import { stagedKey } from './staged.ts';
import {
  type Baseline,
  type CommittedOffset,
  classicBytes,
  type Group,
  type GroupHead,
  type GroupRecord,
  type Member,
  type StagedOffset,
} from './values.ts';

const baselineOverheadBytes = 200;
const newHead: GroupHead = { epoch: 0, partitionCounts: new Map(), emptySinceMs: 0 };

/** Returns an empty group, for an ID that has no records yet. */
export function newGroup(groupId: string): Group {
  return newEntry(groupId);
}

function newEntry(groupId: string): GroupEntry {
  return {
    groupId,
    head: newHead,
    hasHead: false,
    members: new Map(),
    offsets: new Map(),
    staged: new Map(),
    baselines: new Map(),
  };
}

interface GroupEntry extends Group {
  head: GroupHead;
  readonly members: Map<string, Member>;
  readonly offsets: Map<string, CommittedOffset>;
  readonly staged: Map<string, StagedOffset>;
  readonly baselines: Map<string, Baseline>;
  hasHead: boolean;
}

export class GroupState {
  readonly #groups = new Map<string, GroupEntry>();
  #offsetBytes = 0;
  #baselineBytes = 0;
  #classicBytes = 0;

  get groups(): ReadonlyMap<string, Group> {
    return this.#groups;
  }

  /** An estimate of the memory that all offsets use, including staged ones. */
  get offsetBytes(): number {
    return this.#offsetBytes;
  }

  /** An estimate of the memory that all baselines use. */
  get baselineBytes(): number {
    return this.#baselineBytes;
  }

  /** An estimate of the memory that the subscriptions and assignments of all classic members use. */
  get classicBytes(): number {
    return this.#classicBytes;
  }

  /** A group exists as long as it has any live record, regardless of the order in which its records are applied. */
  apply(record: GroupRecord): void {
    const { groupId } = record;
    const group = this.#groups.get(groupId) ?? this.#add(groupId);
    switch (record.kind) {
      case 'group':
        group.head = record.value ?? newHead;
        group.hasHead = record.value !== undefined;
        break;
      case 'baseline': {
        const before = group.baselines.size;
        replace(group.baselines, record.name, record.value);
        this.#baselineBytes += (group.baselines.size - before) * (baselineOverheadBytes + 2 * record.name.length);
        break;
      }
      case 'member':
        this.#classicBytes += classicBytes(record.value) - classicBytes(group.members.get(record.memberId));
        replace(group.members, record.memberId, record.value);
        break;
      case 'offset':
        this.#keep(group.offsets, formatTopicPartition(record.target.topic, record.target.partition), record.value);
        break;
      case 'staged':
        this.#keep(group.staged, stagedKey({ producerId: record.producerId, ...record.target }), record.value);
        break;
    }
    const isEmpty = group.members.size + group.offsets.size + group.staged.size + group.baselines.size === 0;
    if (!group.hasHead && isEmpty) this.#groups.delete(groupId);
  }

  #keep<Offset extends CommittedOffset>(offsets: Map<string, Offset>, key: string, value: Offset | undefined): void {
    this.#offsetBytes += memoryOf(value) - memoryOf(offsets.get(key));
    replace(offsets, key, value);
  }

  #add(groupId: string): GroupEntry {
    const group = newEntry(groupId);
    this.#groups.set(groupId, group);
    return group;
  }
}

function replace<Value>(values: Map<string, Value>, key: string, value: Value | undefined): void {
  if (value === undefined) values.delete(key);
  else values.set(key, value);
}
