/**
 * Checks that a coordinator's state matches its partition's log. Each active coordinator is compared with a replay of
 * the log, as a broker that took over at that moment would build it. The log is read directly from the brokers' disks,
 * bypassing the code under test.
 */
import {
  decodeGroupRecord,
  decodeTransactionRecord,
  defaultGroupLimits,
  defaultTransactionLimits,
  GroupCoordinator,
  type StoredRecord,
  TransactionCoordinator,
} from '@fleetmq/coordinator';
import type { MemoryDisk } from '@fleetmq/log/testing';
import { groupsTopic, transactionsTopic } from '@fleetmq/metadata';
import type { BrokerSeat } from '../broker-seat.ts';
import type { FleetWorld } from '../world.ts';
import { recordsOf } from './committed.ts';

const lookEveryMs = 5_000;

type Log = Parameters<typeof recordsOf>[1];

export class CoordinatorStates {
  readonly #world: FleetWorld;
  readonly #seats: () => readonly BrokerSeat[];
  #lookAtMs = lookEveryMs;

  constructor(world: FleetWorld, seats: () => readonly BrokerSeat[]) {
    this.#world = world;
    this.#seats = seats;
  }

  /** Called after every event, but compares only every `lookEveryMs`. */
  look(): void {
    const { nowMs } = this.#world.scheduler.time;
    if (nowMs < this.#lookAtMs) return;
    this.#lookAtMs = nowMs + lookEveryMs;
    for (const seat of this.#seats()) this.#compare(seat);
  }

  #compare(seat: BrokerSeat): void {
    const node = seat.life?.node;
    if (node === undefined || seat.isDamaged) return;
    for (const replica of node.partitions.all()) {
      const { log, topic, partition } = replica;
      if (log === undefined || replica.isBusy || log.durableEndOffset !== log.endOffset) continue;
      const isHere = (host: { readonly partition: number }): boolean => host.partition === partition;
      if (topic === transactionsTopic) {
        const live = [...node.transactions.hosts()].find(isHere)?.coordinator.producers;
        if (live !== undefined) this.#judge(seat, topic, live, replayed(seat.memory, replica, transactions()));
      } else if (topic === groupsTopic) {
        const live = [...node.groups.hosts()].find(isHere)?.coordinator.groups;
        if (live !== undefined) this.#judge(seat, topic, live, replayed(seat.memory, replica, groups()));
      }
    }
  }

  #judge({ id }: BrokerSeat, topic: string, live: object, stored: object): void {
    const { counts, fail } = this.#world;
    counts.add(`states of ${topic} compared with their logs`);
    const [is, ought] = [textOf(live), textOf(stored)];
    if (is === ought) return;
    const from = Math.max(0, [...is].findIndex((letter, index) => letter !== ought[index]) - 200);
    const text = `broker ${id}, ${topic}: ${is.slice(from, from + 400)}; its log says ${ought.slice(from, from + 400)}`;
    fail('safety', 'the state of a coordinator is that of its log', text);
  }
}

interface Replaying {
  take(stored: StoredRecord): void;
  readonly state: object;
}

function groups(): Replaying {
  const machine = new GroupCoordinator(defaultGroupLimits);
  return {
    take: (stored) => {
      const record = decodeGroupRecord(stored);
      if (record !== undefined) machine.apply(record);
    },
    state: machine.groups,
  };
}

function transactions(): Replaying {
  const machine = new TransactionCoordinator(defaultTransactionLimits);
  return {
    take: (stored) => {
      const record = decodeTransactionRecord(stored);
      if (record !== undefined) machine.apply(record);
    },
    state: machine.producers,
  };
}

function replayed(memory: MemoryDisk, log: Log, { take, state }: Replaying): object {
  for (const { key, value } of recordsOf(memory, log)) if (key !== undefined) take({ key, value });
  return state;
}

/** Serializes a state canonically, so that insertion order does not matter. */
function textOf(state: object): string {
  return JSON.stringify(state, (_, value: unknown) => {
    if (typeof value === 'bigint') return String(value);
    if (value instanceof Set) return [...value].sort();
    if (value instanceof Map) return [...value].sort(byKey);
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
    // Values that came from protobuf messages have an extra `$typeName` field.
    const fields = Object.entries(value).filter(([name]) => name !== '$typeName');
    return Object.fromEntries(fields.sort(byKey));
  });
}

function byKey([left]: readonly [string, unknown], [right]: readonly [string, unknown]): number {
  return left < right ? -1 : 1;
}
