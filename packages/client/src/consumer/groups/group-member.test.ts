import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import type { PartitionRef } from '../../rpc/offsets.ts';
import { TestTime } from '../../testing/test-time.ts';
import type { Membership } from './calls.ts';
import { GroupMember } from './group-member.ts';

type Answer = Partial<Membership> | DomainError | Promise<never>;

const refs = (...numbers: number[]): PartitionRef[] => numbers.map((partition) => ({ topic: 't', partition }));
const numbersOf = (partitions: readonly PartitionRef[]): string => partitions.map(({ partition }) => partition).join();

/**
 * Starts a member whose coordinator returns `answers` in order and then reports no change. `log` records every event.
 * `replaced` lists the coordinator's responses to whether a static member has been replaced.
 */
function start(answers: Answer[], instanceId = '', replaced: (boolean | DomainError)[] = []) {
  const time = new TestTime();
  const log: string[] = [];
  const names = new Map<string, string>();
  const nameOf = (memberId: string): string => {
    if (!names.has(memberId)) names.set(memberId, String.fromCharCode(65 + names.size));
    return names.get(memberId) as string;
  };
  const say = (text: string): void => void log.push(`${time.clock.monotonicMs()} ${text}`);
  const answer = async (): Promise<Membership> => {
    const next = await (answers.shift() ?? {});
    if (next instanceof DomainError) throw next;
    return { memberEpoch: 1, heartbeatMs: 1000, assignment: undefined, missingTopics: [], ...next };
  };
  const calls = {
    join: ({ memberId }: { memberId: string }) => {
      say(`join ${nameOf(memberId)}`);
      return answer();
    },
    heartbeat: (
      { memberId, memberEpoch }: { memberId: string; memberEpoch: number },
      owned: readonly PartitionRef[],
    ) => {
      say(`beat ${nameOf(memberId)}${memberEpoch} [${numbersOf(owned)}]`);
      return answer();
    },
    isReplaced: async ({ memberId }: { memberId: string }) => {
      say(`who is ${nameOf(memberId)}`);
      const next = replaced.shift() ?? false;
      if (next instanceof DomainError) throw next;
      return next;
    },
    leave: async ({ memberId, memberEpoch }: { memberId: string; memberEpoch: number }) => {
      say(`leave ${nameOf(memberId)}${memberEpoch}`);
    },
  };
  const exits = new Set<() => void>();
  const onExit = (listener: () => void): (() => void) => {
    exits.add(listener);
    return () => exits.delete(listener);
  };
  const member = new GroupMember(
    {
      instanceId,
      rackId: '',
      topics: ['t'],
      topicPattern: '',
      assignor: 'uniform',
      rebalanceTimeoutMs: 60_000,
      unavailableTimeoutMs: 60_000,
      leaveTimeoutMs: 500,
    },
    calls,
    { ...time, onExit },
    {
      onAssignment: (partitions) => say(`reads [${numbersOf(partitions)}]`),
      onMissingTopics: (topics) => say(`waits for ${topics}`),
      onLost: ({ code }) => say(`lost ${code}`),
      onFailed: ({ code }) => say(`failed ${code}`),
    },
  );
  member.start();
  return { member, time, log, exits };
}

test('owns a revoked partition until it is released, and reports the release immediately', async () => {
  const { member, time, log, exits } = start([
    { assignment: refs(0, 1) },
    { assignment: refs(0), heartbeatMs: 200 },
    { assignment: refs(0), heartbeatMs: 200 },
    { memberEpoch: 2 },
  ]);
  await time.pass(1250);
  member.giveUp({ topic: 't', partition: 1 });
  await time.pass(800);
  assert.deepEqual(log, [
    '0 join A',
    '0 reads [0,1]',
    '1000 beat A1 [0,1]',
    '1000 reads [0]',
    '1200 beat A1 [0,1]',
    '1200 reads [0]',
    '1250 beat A1 [0]',
  ]);
  await member.leave();
  assert.equal(log.at(-1), '2050 leave A2');
  assert.equal(exits.size, 0);
});

test('omits a renewed partition from heartbeats until one succeeds, unless it is being revoked', async () => {
  const { member, time, log } = start([
    { assignment: refs(0, 1) },
    new DomainError('TIMEOUT', 'no answer'),
    { memberEpoch: 2, assignment: refs(0, 1) },
    { memberEpoch: 2, assignment: refs(0) },
  ]);
  await time.pass(0);
  void member.renew({ topic: 't', partition: 1 }).then(() => log.push('renewed'));
  await time.pass(1200);
  void member.renew({ topic: 't', partition: 1 }).then(() => log.push('not renewed'));
  member.beat();
  await time.pass(0);
  assert.deepEqual(log, [
    '0 join A',
    '0 reads [0,1]',
    '0 beat A1 [0]',
    '200 beat A1 [0]',
    '200 reads [0,1]',
    'renewed',
    '1200 beat A2 [0,1]',
    '1200 reads [0]',
    '1200 beat A2 [0,1]',
    'not renewed',
  ]);
});

test('resolves a renewal that is requested while another is in flight', async () => {
  const { promise, reject } = Promise.withResolvers<never>();
  const { member, time, log } = start([{ assignment: refs(0) }, promise, { memberEpoch: 2, assignment: refs(0) }]);
  await time.pass(0);
  for (const who of ['one', 'two']) {
    void member.renew({ topic: 't', partition: 0 }).then(() => log.push(`renewed for ${who}`));
    await time.pass(100);
  }
  reject(new DomainError('TIMEOUT', 'no answer'));
  await time.pass(200);
  assert.deepEqual(log.slice(2), [
    '0 beat A1 []',
    '200 beat A1 []',
    '200 reads [0]',
    'renewed for one',
    'renewed for two',
  ]);
});

test('an evicted member rejoins under a new ID without its previous partitions', async () => {
  const { time, log } = start([
    { assignment: refs(0, 1) },
    new DomainError('UNKNOWN_MEMBER', 'silent for too long'),
    { assignment: refs(1) },
  ]);
  await time.pass(2000);
  assert.deepEqual(log, [
    '0 join A',
    '0 reads [0,1]',
    '1000 beat A1 [0,1]',
    '1000 lost UNKNOWN_MEMBER',
    '1000 join B',
    '1000 reads [1]',
    '2000 beat B1 [1]',
  ]);
});

test('a member evicted during a process pause gets the full timeout to rejoin', async () => {
  const { promise, reject } = Promise.withResolvers<never>();
  const { time, log } = start([
    { assignment: refs(0) },
    promise,
    new DomainError('NOT_AVAILABLE', 'the coordinator is changing'),
    { assignment: refs(0) },
  ]);
  await time.pass(100_000);
  reject(new DomainError('UNKNOWN_MEMBER', 'silent for too long'));
  await time.pass(200);
  assert.deepEqual(log.slice(3), ['100000 lost UNKNOWN_MEMBER', '100000 join B', '100200 join B', '100200 reads [0]']);
});

test('retries transient errors, and ends the membership on a fatal one', async () => {
  const { time, log } = start([
    new DomainError('NOT_AVAILABLE', 'nobody coordinates'),
    { assignment: refs(0) },
    new DomainError('TIMEOUT', 'no answer'),
    {},
    new DomainError('UNAUTHORIZED', 'not any more'),
  ]);
  await time.pass(5000);
  assert.deepEqual(log, [
    '0 join A',
    '200 join A',
    '200 reads [0]',
    '1200 beat A1 [0]',
    '1400 beat A1 [0]',
    '2400 beat A1 [0]',
    '2400 failed UNAUTHORIZED',
  ]);
});

test('a replaced static member fails, however late it learns of the replacement', async () => {
  const { promise, reject } = Promise.withResolvers<never>();
  const noAnswer = new DomainError('NOT_AVAILABLE', 'the coordinator is changing');
  const removed = new DomainError('UNKNOWN_MEMBER', 'no such member');
  const { time, log } = start([{ assignment: refs(0), heartbeatMs: 200 }, promise, removed], 'one', [noAnswer, true]);
  await time.pass(9_000);
  reject(removed);
  await time.pass(5_000);
  assert.deepEqual(log.slice(2), [
    '200 beat A1 [0]',
    '9000 who is A',
    '9200 beat A1 [0]',
    '9200 who is A',
    '9200 failed UNKNOWN_MEMBER',
  ]);
});

test('an evicted static member rejoins immediately if it has not been replaced', async () => {
  const removed = new DomainError('UNKNOWN_MEMBER', 'it has kept a partition for too long');
  const { member, time, log } = start([{ assignment: refs(0) }, removed, { assignment: refs(0) }], 'one');
  await time.pass(1_000);
  assert.deepEqual(log.slice(2), [
    '1000 beat A1 [0]',
    '1000 who is A',
    '1000 lost UNKNOWN_MEMBER',
    '1000 join B',
    '1000 reads [0]',
  ]);
  await member.leave();
  assert.equal(log.at(-1), '1000 reads [0]', 'it keeps its place');
});

test('fails with the last error if it cannot join within the timeout', async () => {
  const answers = Array.from({ length: 400 }, () => new DomainError('LIMIT_EXCEEDED', 'the group is full'));
  const { time, log } = start(answers);
  await time.pass(59_000);
  assert.match(log.at(-1) as string, /join A/);
  await time.pass(2_000);
  assert.match(log.at(-1) as string, /failed LIMIT_EXCEEDED/);
});

test('sends LeaveGroup on exit even with a call in flight, unless the member is static', async () => {
  for (const [instanceId, last] of [
    ['', '1500 leave A1'],
    ['i', '1000 beat A1 []'],
  ] as const) {
    const { time, log, exits } = start([{}, new Promise<never>(() => undefined)], instanceId);
    await time.pass(1500);
    for (const exit of exits) exit();
    assert.equal(log.at(-1), last);
  }
});

test('a missing topic is reported once, and again if it is deleted after it existed', async () => {
  const { time, log } = start(
    [['a'], ['a'], ['a', 'b'], ['b'], ['a', 'b']].map((missingTopics) => ({ missingTopics })),
  );
  await time.pass(4500);
  assert.deepEqual(
    log.filter((line) => line.includes('waits')),
    ['0 waits for a', '2000 waits for b', '4000 waits for a'],
  );
});
