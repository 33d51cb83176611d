import assert from 'node:assert/strict';
import { test } from 'node:test';
import { id, Machine, shape, topicId } from '../testing/machine.ts';
import { BrokerLinks } from './broker-links.ts';

const sessionTimeoutMs = 3_000;
const nowMs = 10_000;

interface Case {
  readonly name: string;
  /** For each broker that sends heartbeats, the peers that it has lost. */
  readonly lost: Readonly<Record<number, readonly number[]>>;
  readonly after: string;
  readonly isr?: readonly number[];
  readonly minInsync?: number;
  readonly ageMs?: number;
  readonly level?: number;
  readonly failed?: number;
  readonly prepare?: (machine: Machine) => void;
}

const cutOff = { 1: [2, 3], 2: [1], 3: [1] };
const restartBoth = (machine: Machine): void => {
  for (const broker of [2, 3]) machine.register(broker);
  for (const broker of [2, 3]) machine.unfence(broker);
};
const cases: readonly Case[] = [
  { name: 'the leader reaches neither follower', lost: cutOff, after: '2: 2 (1 3)' },
  { name: 'the cluster has the feature level of release 0.4.0', lost: cutOff, level: 19, after: '2: 2 (1 3)' },
  { name: 'only the leader reports the cut', lost: { 1: [2, 3], 2: [], 3: [] }, after: '2: 2 (1 3)' },
  { name: 'only the followers report the cut', lost: { 1: [], 2: [1], 3: [1] }, after: '2: 2 (1 3)' },
  { name: "the first follower's log has failed", lost: cutOff, failed: 2, after: '3: 3 (1 2)' },
  { name: 'the followers must report their logs first', lost: cutOff, prepare: restartBoth, after: '0: 1 (2 3)' },
  { name: 'all three are needed', lost: { 1: [2], 2: [1], 3: [] }, isr: [1, 3], minInsync: 3, after: '3: 1 3 (2)' },
  { name: 'the cut is younger than a session', lost: cutOff, ageMs: sessionTimeoutMs - 1, after: '1: 1 (2 3)' },
  { name: 'the leader reaches a follower that is catching up', lost: { 1: [2], 2: [1], 3: [] }, after: '1: 1 (2 3)' },
  { name: 'the followers are cut off from each other', lost: { ...cutOff, 3: [1, 2] }, after: '1: 1 (2 3)' },
  { name: 'one follower has stopped sending heartbeats', lost: { 1: [2, 3], 2: [1] }, after: '1: 1 (2 3)' },
  { name: 'both followers have stopped sending heartbeats', lost: { 1: [2, 3] }, after: '1: 1 (2 3)' },
  { name: 'the leader commits alone', lost: cutOff, minInsync: 1, after: '1: 1' },
];

for (const { name, lost, after, isr = [1], minInsync = 2, ageMs = sessionTimeoutMs, level = 20, ...more } of cases) {
  test(`${name}: the partition is left as "${after}"`, () => {
    const machine = Machine.at(level, 1, 2, 3);
    const set = new Map([['min.insync.replicas', String(minInsync)]]);
    machine.do({ kind: 'alter-config', topicId: topicId(1), set, remove: [] });
    assert.equal(machine.changeIsr(1, isr), 'ok');
    more.prepare?.(machine);
    const links = new BrokerLinks({ sessionTimeoutMs });
    for (const broker of [1, 2, 3]) links.note(machine.life(broker), nowMs - sessionTimeoutMs);
    for (const [broker, peers] of Object.entries(lost)) {
      const lostPeers = peers.map((peer) => ({ ...machine.life(peer), ageMs, closed: false }));
      links.note({ ...machine.life(Number(broker)), lostPeers }, nowMs);
    }
    const logs = { hasFailed: (broker: number) => broker === more.failed };
    const due = (broker: number) => links.replacements(machine.image, machine.life(id(broker)), logs, nowMs);
    for (const { command } of due(1)) machine.do(command);
    assert.equal(shape(machine.partition), after);
    assert.deepEqual([1, 2, 3].flatMap(due), []);
  });
}

for (const [name, lost, after, ageMs = sessionTimeoutMs] of [
  ['nobody reaches the leader', { 1: [], 2: [1], 3: [1] }, '2: 1 2 3'],
  ['nobody has reached the leader for a moment', { 1: [], 2: [1], 3: [1] }, '1: 1 2 3', sessionTimeoutMs - 1],
  ['one broker reaches nobody', { 1: [], 2: [1, 3], 3: [] }, '1: 1 2 3'],
  ['the only other report names the leader', { 1: [], 2: [1] }, '1: 1 2 3'],
  ['the successors cannot reach each other either', { 1: [], 2: [1, 3], 3: [1] }, '1: 1 2 3'],
]) {
  test(`${name}: the handover leaves "${after}"`, () => {
    const machine = Machine.at(20, 1, 2, 3);
    const links = new BrokerLinks({ sessionTimeoutMs });
    for (const [broker, peers] of Object.entries(lost)) {
      const lostPeers = peers.map((peer) => ({ ...machine.life(peer), ageMs, closed: false }));
      links.note({ ...machine.life(Number(broker)), lostPeers }, nowMs);
    }
    const due = (broker) => links.handOvers(machine.image, broker, () => true, nowMs);
    for (const election of due(1)) machine.do(election);
    assert.equal(shape(machine.partition), after);
    assert.deepEqual([1, 2, 3].flatMap(due), []);
  });
}
