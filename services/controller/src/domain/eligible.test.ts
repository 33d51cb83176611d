/**
 * Tests which replica may lead when no in-sync replica can (P14, KIP-966), with examples and with a property that
 * models records on top of the metadata.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { ErrorName, PartitionId } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { id, Machine, shape, topicId } from '../testing/machine.ts';

const level = 4;

function setMinimum(machine: Machine, value: string | undefined): void {
  const set = new Map(value === undefined ? [] : [['min.insync.replicas', value]]);
  const remove = value === undefined ? ['min.insync.replicas'] : [];
  machine.do({ kind: 'alter-config', topicId: topicId(1), set, remove });
}

function prove(machine: Machine, ...brokers: readonly number[]): ErrorName | 'ok' {
  return machine.try({ kind: 'elect-proven', replicas: brokers.map((broker) => machine.proven(broker)) });
}

function failLog(machine: Machine, broker: number, needsNewEpoch = false): void {
  const target = { topicId: topicId(1), partition: 0 as PartitionId };
  machine.do({ kind: 'fail-replica', ...machine.life(broker), ...target, needsNewEpoch, alsoFailed: [] });
}

describe('eligible replicas', () => {
  test('a replica whose removal leaves the ISR too small stays eligible until the ISR is large enough', () => {
    const machine = Machine.at(level, 1, 2, 3);
    machine.fence(1);
    assert.equal(shape(machine.partition), '2: 2 3');
    machine.fence(2);
    assert.equal(shape(machine.partition), '3: 3 (2)');
    machine.unfence(2);
    machine.unfence(1);
    assert.equal(shape(machine.partition), '3: 3 (2)');
    assert.equal(machine.changeIsr(3, [3, 1]), 'ok');
    assert.equal(shape(machine.partition), '3: 1 3');
  });

  test('when the last in-sync replica is lost, an eligible replica in service is elected immediately', () => {
    const machine = Machine.at(level, 1, 2);
    assert.equal(machine.changeIsr(1, [1]), 'ok');
    assert.equal(shape(machine.partition), '1: 1 (2)');
    machine.fence(1);
    assert.equal(shape(machine.partition), '2: 2 (1)');
    machine.fence(2);
    assert.equal(shape(machine.partition), '0: 2 (1)');
    machine.unfence(1);
    assert.equal(shape(machine.partition), '1: 1 (2)');
  });

  test('P14: after a total power loss, only a verified replica leads, whether or not it was the last in the ISR', () => {
    const machine = Machine.at(level, 1, 2);
    for (const broker of [1, 2]) machine.register(broker);
    assert.equal(shape(machine.partition), '0: 2 (1)');
    const proof = machine.proven(1);
    assert.equal(prove(machine, 1), 'ok');
    assert.equal(shape(machine.partition), '0: 2 (1)', 'it is fenced');
    machine.unfence(1);
    assert.equal(shape(machine.partition), '0: 2 (1)');
    machine.do({ kind: 'elect-proven', replicas: [{ ...proof, leaderEpoch: 1 as typeof proof.leaderEpoch }] });
    assert.equal(shape(machine.partition), '0: 2 (1)', 'another leader epoch');
    assert.equal(prove(machine, 1), 'ok');
    assert.equal(shape(machine.partition), '1: 1 (2)');
    machine.unfence(2);
    assert.equal(prove(machine, 2), 'ok');
    assert.equal(shape(machine.partition), '1: 1 (2)', 'it has a leader');
  });

  test('the last in-sync replica leads without verification only after a clean shutdown', () => {
    for (const clean of [true, false]) {
      const machine = Machine.at(level, 1, 2);
      machine.fence(2);
      machine.register(1, { clean });
      machine.unfence(1);
      assert.equal(shape(machine.partition), clean ? '1: 1 (2)' : '0: 1 (2)');
    }
  });

  test('a replica that shares the ISR with another counts as verified, even after an unclean shutdown', () => {
    const machine = Machine.at(level, 1, 2);
    machine.register(2);
    machine.unfence(2);
    assert.equal(machine.changeIsr(1, [1, 2]), 'ok');
    machine.fence(1);
    assert.equal(shape(machine.partition), '2: 2 (1)');
  });

  test('lowering min.insync.replicas for the topic or the cluster clears the eligible replicas', () => {
    const machine = Machine.at(level, 1, 2, 3);
    setMinimum(machine, '3');
    machine.fence(3);
    assert.equal(shape(machine.partition), '1: 1 2 (3)');
    const { partitionEpoch } = machine.partition;
    setMinimum(machine, '2');
    assert.equal(shape(machine.partition), '1: 1 2');
    assert.equal(machine.partition.partitionEpoch, partitionEpoch + 1);
    setMinimum(machine, undefined);
    machine.fence(2);
    assert.equal(shape(machine.partition), '1: 1 (2)');
    machine.do({
      kind: 'alter-config',
      topicId: undefined,
      set: new Map([['min.insync.replicas', '1']]),
      remove: [],
    });
    assert.equal(shape(machine.partition), '1: 1');
  });

  test('a replica is not eligible if its disk was replaced or removed, or its log has failed', () => {
    const machine = Machine.at(level, 1, 2, 3);
    setMinimum(machine, '3');
    machine.fence(3);
    machine.register(3, { disk: 'other' });
    assert.equal(shape(machine.partition), '1: 1 2');
    machine.fence(2);
    assert.equal(shape(machine.partition), '1: 1 (2)');
    failLog(machine, 2);
    assert.equal(shape(machine.partition), '1: 1');
    const gone = Machine.at(level, 1, 2);
    gone.fence(2);
    assert.equal(shape(gone.partition), '1: 1 (2)');
    gone.do({ kind: 'unregister-broker', brokerId: id(2) });
    assert.equal(shape(gone.partition), '1: 1');
  });

  test("KIP-966: only the last incarnation's clean shutdown counts, so an older disk image is neither in sync nor eligible", () => {
    const restarted = (at: number, minimum: string, previous?: number) => {
      const machine = Machine.at(at, 1, 2);
      setMinimum(machine, minimum);
      const image = machine.life(2).brokerEpoch;
      machine.register(2, { clean: true });
      machine.unfence(2);
      assert.equal(shape(machine.partition), '1: 1 2');
      machine.register(2, { clean: true, previous: previous ?? image });
      const { cleanStart = false } = machine.image.broker(id(2)) ?? {};
      return `${shape(machine.partition)}${cleanStart ? ', clean' : ''}`;
    };
    for (const minimum of ['1', '2']) {
      assert.equal(restarted(level, minimum), '1: 1');
      assert.equal(restarted(level, minimum, 0), '1: 1', 'from before the upgrade');
      assert.equal(restarted(3, minimum), '1: 1 2, clean', 'older controllers do not look at it');
    }
    const machine = Machine.at(level, 1, 2);
    machine.fence(2);
    assert.equal(shape(machine.partition), '1: 1 (2)');
    machine.register(2, { clean: true });
    assert.equal(shape(machine.partition), '1: 1 (2)');
    machine.register(2, { clean: true, previous: 1 });
    assert.equal(shape(machine.partition), '1: 1');
  });

  test('a leader whose log has failed is replaced by an in-sync replica, or else by an eligible one', () => {
    const machine = Machine.at(level, 1, 2, 3);
    failLog(machine, 1);
    assert.equal(shape(machine.partition), '2: 1 2 3');
    assert.equal(machine.changeIsr(2, [2, 3]), 'ok');
    assert.equal(machine.changeIsr(2, [2]), 'ok');
    assert.equal(shape(machine.partition), '2: 2 (3)');
    failLog(machine, 2);
    assert.equal(shape(machine.partition), '3: 3 (2)');
    failLog(machine, 2);
    assert.equal(shape(machine.partition), '3: 3');
    failLog(machine, 3);
    assert.equal(shape(machine.partition), '3: 3', 'nobody else can');
    const { leaderEpoch } = machine.partition;
    failLog(machine, 2, true);
    assert.equal(machine.partition.leaderEpoch, leaderEpoch, 'it does not lead');
    failLog(machine, 3, true);
    assert.equal(shape(machine.partition), '3: 3', 'its log is whole');
    assert.equal(machine.partition.leaderEpoch, leaderEpoch + 1);
    machine.unfence(1);
    assert.equal(machine.changeIsr(3, [3, 1]), 'ok');
    failLog(machine, 3, true);
    assert.equal(shape(machine.partition), '1: 1 3', 'another one can');
  });

  test('are not recorded below metadata.version 3', () => {
    const machine = Machine.at(2, 1, 2);
    machine.fence(2);
    assert.equal(shape(machine.partition), '1: 1');
    assert.equal(machine.image.broker(id(1))?.cleanStart, undefined);
    assert.equal(prove(machine, 1), 'NOT_AVAILABLE');
  });
});

interface Step {
  readonly action: number;
  readonly broker: number;
  readonly count: number;
  readonly flag: boolean;
}

/** Models the records of one partition on four brokers: each log's end, and the leader's committed offset. */
class Records {
  readonly machine = Machine.at(level, 1, 2, 3);
  readonly #ends = new Map<number, number>([1, 2, 3, 4].map((broker) => [broker, 0]));
  #committed = 0;
  #leaderEpoch = 1;

  constructor() {
    this.machine.register(4);
    this.machine.unfence(4);
  }

  take({ action, broker, count, flag }: Step): void {
    const { machine } = this;
    const { leaderId, inSyncReplicas, replicas } = machine.partition;
    const isUp = machine.image.broker(id(broker))?.state !== 'fenced';
    if (action < 4) machine.try({ kind: isUp ? 'fence-broker' : 'unfence-broker', ...machine.life(broker) });
    else if (action < 6) machine.register(broker, { clean: flag });
    else if (action === 6) setMinimum(machine, flag ? undefined : String(1 + (count % 3)));
    else if (action === 7) machine.move([1, 2, 3, 4].filter((each) => each !== broker).slice(0, 1 + (count % 3)));
    else if (action === 8) {
      if (flag) this.#fail(broker);
      else machine.try({ kind: 'drain-broker', ...machine.life(broker), stopping: true });
    } else if (action < 11) prove(machine, broker);
    else if (action === 20) this.#restore(broker, count);
    else if (leaderId !== 0) {
      const own = this.#ends.get(leaderId) as number;
      if (action < 14) this.#ends.set(leaderId, own + count);
      else if (action < 18 && isUp && replicas.includes(id(broker))) this.#ends.set(broker, own);
      else if (action < 20) this.#changeIsr(leaderId, broker, inSyncReplicas);
    }
    this.#settle();
  }

  /**
   * Restores an older disk image, taken after a clean shutdown. The last in-sync replica is skipped, because no other
   * replica is known to have the records that it would lose.
   */
  #restore(broker: number, end: number): void {
    const { inSyncReplicas } = this.machine.partition;
    if (inSyncReplicas.length === 1 && inSyncReplicas[0] === broker) return;
    this.machine.register(broker, { clean: true, previous: 1 });
    this.#ends.set(broker, Math.min(end, this.#ends.get(broker) as number));
  }

  /** Removes the broker from the ISR, or adds it if it has all committed records. */
  #changeIsr(leaderId: number, broker: number, inSync: readonly number[]): void {
    if (inSync.includes(broker))
      this.machine.changeIsr(
        leaderId,
        inSync.filter((each) => each !== broker),
      );
    else if ((this.#ends.get(broker) as number) >= this.#committed)
      this.machine.changeIsr(leaderId, [...inSync, broker]);
  }

  /** Like a real broker, recreates the failed log once the replica is neither in sync nor eligible. */
  #fail(broker: number): void {
    const before = this.machine.partition;
    if (!before.replicas.includes(id(broker))) return;
    failLog(this.machine, broker);
    const { leaderId, inSyncReplicas, eligibleReplicas = [] } = this.machine.partition;
    const counts = [...inSyncReplicas, ...eligibleReplicas].includes(id(broker));
    if (!counts && leaderId !== 0 && leaderId !== broker) this.#ends.set(broker, 0);
  }

  /**
   * Followers truncate to a new leader's log, and the leader commits. Asserts that no possible leader lacks a committed
   * record.
   */
  #settle(): void {
    const { machine } = this;
    const { leaderId, leaderEpoch, replicas, inSyncReplicas, eligibleReplicas = [] } = machine.partition;
    for (const broker of [1, 2, 3, 4]) if (!replicas.includes(id(broker))) this.#ends.set(broker, 0);
    if (leaderId !== 0) {
      const own = this.#ends.get(leaderId) as number;
      assert.ok(own >= this.#committed, `broker ${leaderId} leads with ${own} of ${this.#committed} committed records`);
      if (leaderEpoch !== this.#leaderEpoch) {
        for (const [broker, end] of this.#ends) this.#ends.set(broker, Math.min(end, own));
      }
      this.#leaderEpoch = leaderEpoch;
      if (inSyncReplicas.length >= this.#minimum()) {
        const ends = inSyncReplicas.map((each) => this.#ends.get(each) as number);
        this.#committed = Math.max(this.#committed, Math.min(...ends));
      }
    }
    for (const each of [...inSyncReplicas, ...eligibleReplicas]) {
      const end = this.#ends.get(each) as number;
      assert.ok(end >= this.#committed, `${shape(machine.partition)}: ${each} has ${end} of ${this.#committed}`);
    }
    assert.deepEqual(
      eligibleReplicas.filter((each) => inSyncReplicas.includes(each) || !replicas.includes(each)),
      [],
    );
  }

  #minimum(): number {
    const { move, replicas } = this.machine.partition;
    const factor = Math.min((move?.sourceReplicas ?? replicas).length, (move?.targetReplicas ?? replicas).length);
    const own = this.machine.image.topicById(topicId(1))?.config.get('min.insync.replicas');
    return own === undefined ? Math.min(2, factor) : Number(own);
  }
}

test('P11, P14: every electable replica has all committed records after any stops, failures, reassignments and settings', async () => {
  const step: fc.Arbitrary<Step> = fc.record({
    action: fc.nat(20),
    broker: fc.integer({ min: 1, max: 4 }),
    count: fc.nat(5),
    flag: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 150, size: 'max' }), (steps) => {
      const records = new Records();
      for (const each of steps) records.take(each);
    }),
    { numRuns: 400 },
  );
});
