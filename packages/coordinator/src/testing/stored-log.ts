/** Stores a coordinator's records as a log would, and replays them after each decision, both in full and compacted. */
import assert from 'node:assert/strict';
import type { StoredRecord } from '../groups/record-codec.ts';
import type { Decision } from '../groups/requests.ts';

interface Means<Coordinator, Record> {
  readonly create: () => Coordinator;
  readonly encode: (record: Record) => StoredRecord;
  readonly decode: (stored: StoredRecord) => Record | undefined;
  /** Returns the state that must be equal after a replay. */
  readonly stateOf: (coordinator: Coordinator) => unknown;
}

export class StoredLog<Coordinator extends { apply(record: Record): void }, Record> {
  live: Coordinator;
  readonly #means: Means<Coordinator, Record>;
  readonly #log: StoredRecord[] = [];

  constructor(means: Means<Coordinator, Record>) {
    this.#means = means;
    this.live = means.create();
  }

  /** Stores and applies a decision's records, and checks that replaying the log yields the same state. */
  carryOut<Answer>({ answer, records }: Decision<Answer, Record>): Answer {
    for (const record of records) {
      this.#log.push(structuredClone(this.#means.encode(record)));
      this.live.apply(record);
    }
    if (records.length > 0) this.assertSame();
    return answer;
  }

  /** Simulates a failover to a node that has only the compacted log. */
  moveOn(): void {
    this.live = this.#replay(this.#compacted());
  }

  /**
   * Asserts that the live state matches the log. A rejected call stores nothing, so it must leave the state unchanged.
   */
  assertSame(): void {
    const { stateOf } = this.#means;
    const live = stateOf(this.live);
    assert.deepEqual(stateOf(this.#replay(this.#log)), live, 'the replayed state differs');
    assert.deepEqual(stateOf(this.#replay(this.#compacted())), live, 'the compacted log makes another state');
  }

  #replay(log: readonly StoredRecord[]): Coordinator {
    const coordinator = this.#means.create();
    for (const stored of log) {
      const record = this.#means.decode(stored);
      assert.ok(record !== undefined);
      coordinator.apply(record);
    }
    return coordinator;
  }

  /** Returns the last record of each key, in log order. */
  #compacted(): StoredRecord[] {
    const last = new Map(this.#log.map(({ key }, index) => [key.toString(), index]));
    return this.#log.filter(({ key }, index) => last.get(key.toString()) === index);
  }
}
