/** Checks the group invariants after every step of random call histories, including delayed and duplicate calls. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { isDomainError, type TopicPartitionName } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { ReplayingCoordinator } from '../testing/replaying.ts';
import { subscribedBy } from './subscriptions.ts';
import type { CommittedOffset } from './values.ts';

const groupId = 'g';
const topicNames = ['a', 'b', 'c'];

/** A well-behaved client, which reads what it is assigned and reports those partitions as owned. */
interface Client {
  readonly slot: number;
  memberId: string;
  epoch: number;
  owned: TopicPartitionName[];
}

interface Step {
  readonly kind:
    | 'join'
    | 'beat'
    | 'late-beat'
    | 'lost-beat'
    | 'leave'
    | 'commit'
    | 'late-commit'
    | 'time'
    | 'move'
    | 'grow'
    | 'remake'
    | 'stranger'
    | 'torn'
    | 'delete';
  readonly slot: number;
  readonly value: number;
}

const step: fc.Arbitrary<Step> = fc.record({
  kind: fc.constantFrom(
    ...(['join', 'beat', 'beat', 'beat', 'beat', 'late-beat', 'lost-beat', 'leave'] as const),
    ...(['commit', 'commit', 'late-commit', 'time', 'move', 'grow', 'remake', 'stranger', 'delete', 'torn'] as const),
  ),
  slot: fc.nat(4),
  value: fc.nat(1_000),
});

class History {
  readonly held = new ReplayingCoordinator({ sessionTimeoutMs: 5_000 });
  readonly clients = new Map<number, Client>();
  readonly beats: Parameters<ReplayingCoordinator['live']['heartbeat']>[0][] = [];
  readonly commits: Parameters<ReplayingCoordinator['live']['commit']>[0][] = [];
  readonly #seen = new Map<string, { readonly sinceEpoch: number; readonly committed: CommittedOffset | undefined }>();
  #ids = 0;

  constructor() {
    for (const name of topicNames) this.held.topics.set(name, { topicId: name, partitionCount: 3 });
  }

  run({ kind, slot, value }: Step): void {
    const client = this.clients.get(slot);
    const { live, moment } = this.held;
    if (kind === 'join') this.#join(slot, value, client);
    else if (kind === 'time') this.#pass(value * 10);
    else if (kind === 'move') this.held.moveOn();
    else if (kind === 'torn') this.#tear(slot, value);
    else if (kind === 'grow') {
      const name = topicNames[value % 3] as string;
      const { partitionCount } = this.held.topics.get(name) ?? { partitionCount: 0 };
      this.held.topics.set(name, { topicId: name, partitionCount: Math.min(12, partitionCount + 1) });
    } else if (kind === 'remake') {
      const name = topicNames[value % 3] as string;
      const { partitionCount } = this.held.topics.get(name) ?? { partitionCount: 0 };
      this.held.topics.set(name, { topicId: `${name}${++this.#ids}`, partitionCount });
    } else if (kind === 'stranger') this.#commitAsStranger(value);
    else if (kind === 'delete') this.#expectRefusal('GROUP_NOT_EMPTY', () => live.deleteGroup(groupId));
    else if (kind === 'late-beat') this.#late(this.beats.at(-1 - (value % 4)), (beat) => live.heartbeat(beat, moment));
    else if (kind === 'late-commit')
      this.#late(this.commits.at(-1 - (value % 4)), (commit) => live.commit(commit, moment));
    else if (client !== undefined) this.#act(kind, client, value);
  }

  #join(slot: number, value: number, client: Client | undefined): void {
    const { memberId, memberEpoch, assignment } = this.held.carryOut(this.#decideJoin(slot, value, client));
    this.clients.set(slot, { slot, memberId, epoch: memberEpoch, owned: [...assignment] });
  }

  #decideJoin(slot: number, value: number, client: Client | undefined) {
    const { live, moment } = this.held;
    return live.join(
      {
        groupId,
        memberId: client?.memberId ?? '',
        newMemberId: `m${++this.#ids}`,
        clientId: '',
        rackId: '',
        instanceId: slot === 0 ? 'static' : '',
        topics: topicNames.filter((_, index) => ((value % 7) + 1) & (1 << index)),
        topicPattern: value % 5 === 0 ? `[${topicNames[value % 3]}${topicNames[0]}]` : '',
        assignor: (['uniform', 'range', 'sticky'] as const)[value % 3] as string,
        rebalanceTimeoutMs: 3_000,
      },
      moment,
    );
  }

  /** A member joins or leaves, but the coordinator fails after storing only a prefix of the records. */
  #tear(slot: number, value: number): void {
    const { live, moment } = this.held;
    const client = this.clients.get(slot);
    const { memberId = '', epoch: memberEpoch = 0 } = client ?? {};
    const isLeaving = client !== undefined && live.groups.get(groupId)?.members.has(memberId) === true;
    const { records } = isLeaving
      ? live.leave({ groupId, memberId, memberEpoch }, moment)
      : this.#decideJoin(9, value, undefined);
    this.held.carryOut({ answer: undefined, records: records.slice(0, value % (records.length + 1)) });
    this.clients.delete(slot);
    this.held.moveOn();
  }

  #act(kind: Step['kind'], client: Client, value: number): void {
    const { live, moment } = this.held;
    const { memberId, epoch: memberEpoch, owned } = client;
    const caller = { groupId, memberId, memberEpoch };
    try {
      if (kind === 'leave') {
        this.held.carryOut(live.leave(caller, moment));
        this.clients.delete(client.slot);
      } else if (kind === 'commit') {
        const offsets = owned.map((target) => ({
          ...target,
          offset: value,
          leaderEpoch: 0,
          metadata: '',
          topicId: '',
        }));
        this.commits.push({ ...caller, offsets });
        const answers = this.held.carryOut(live.commit({ ...caller, offsets }, moment));
        for (const { error } of answers) assert.equal(error, undefined, 'an owner is never refused');
      } else {
        const beat = { ...caller, owned, topics: [] };
        this.beats.push(beat);
        const answer = this.held.carryOut(live.heartbeat(beat, moment));
        if (kind === 'lost-beat') return;
        client.epoch = answer.memberEpoch;
        client.owned = [...(answer.assignment ?? owned)];
      }
    } catch (error) {
      // The member has expired, and stops reading before it does anything else. No other client has replaced it, so it
      // never gets STALE_EPOCH.
      assert.ok(isDomainError(error) && error.code === 'UNKNOWN_MEMBER', String(error));
      this.clients.delete(client.slot);
    }
  }

  #late<Request>(
    request: Request | undefined,
    call: (request: Request) => Parameters<ReplayingCoordinator['carryOut']>[0],
  ): void {
    if (request === undefined) return;
    try {
      this.held.carryOut(call(request));
    } catch (error) {
      assert.ok(isDomainError(error), String(error));
      this.held.assertSame();
    }
  }

  /** Expects the call to be rejected, without any change of state, if the group has members. */
  #expectRefusal(code: string, call: () => Parameters<ReplayingCoordinator['carryOut']>[0]): void {
    const isInUse = (this.held.live.groups.get(groupId)?.members.size ?? 0) > 0;
    try {
      this.held.carryOut(call());
      assert.ok(!isInUse, `${code} is missing`);
    } catch (error) {
      assert.ok(isDomainError(error) && (error.code === code || !isInUse), String(error));
      this.held.assertSame();
    }
  }

  #commitAsStranger(value: number): void {
    const { live, moment } = this.held;
    const offsets = [{ topic: 'a', partition: value % 3, offset: value, leaderEpoch: 0, metadata: '', topicId: '' }];
    const memberId = value % 2 === 0 ? '' : 'nobody';
    this.#expectRefusal('UNKNOWN_MEMBER', () => live.commit({ groupId, memberId, memberEpoch: 1, offsets }, moment));
  }

  #pass(ms: number): void {
    this.held.nowMs += ms;
    for (const decision of this.held.live.expire(this.held.moment)) this.held.carryOut(decision);
  }

  /** Checks P19. An expired client stops on its own, because its session ends before the coordinator's timeout. */
  check(): void {
    const group = this.held.live.groups.get(groupId);
    // A recreated group restarts its epochs.
    if (group === undefined) this.#seen.clear();
    const holders = new Map<string, string>();
    for (const { memberId, held } of group?.members.values() ?? []) {
      for (const [key, { sinceEpoch }] of held) {
        assert.equal(holders.get(key), undefined, `${key} has two holders`);
        holders.set(key, memberId);
        this.#checkOffset(key, sinceEpoch, group?.offsets.get(key));
      }
    }
    for (const [slot, client] of this.clients) {
      if (group?.members.has(client.memberId) !== true) {
        this.clients.delete(slot);
        continue;
      }
      for (const { topic, partition } of client.owned) {
        assert.equal(holders.get(`${topic}-${partition}`), client.memberId, `${topic}-${partition} is read by another`);
      }
    }
  }

  /** While a partition has the same owner, only that owner's commits move its offset, and never backwards. */
  #checkOffset(key: string, sinceEpoch: number, committed: CommittedOffset | undefined): void {
    const before = this.#seen.get(key);
    this.#seen.set(key, { sinceEpoch, committed });
    if (before?.sinceEpoch !== sinceEpoch || committed === undefined) return;
    if (isDeepStrictEqual(committed, before.committed) || committed.topicId !== before.committed?.topicId) return;
    assert.ok(committed.memberEpoch >= sinceEpoch, `${key} has an offset of an earlier holder`);
    const { offset = 0, memberEpoch = 0 } = before.committed ?? {};
    if (memberEpoch >= sinceEpoch) assert.ok(committed.offset >= offset, `${key} goes back to ${committed.offset}`);
  }

  /**
   * Keeps all clients sending heartbeats, and checks that every subscribed partition ends up with exactly one owner.
   */
  settle(): void {
    for (let round = 0; round < 8; round++) {
      for (const client of [...this.clients.values()]) this.#act('beat', client, 0);
      this.check();
    }
    const group = this.held.live.groups.get(groupId);
    const members = [...(group?.members.values() ?? [])];
    for (const { held, target } of members) assert.deepEqual([...held.keys()].sort(), [...target.keys()].sort());
    const topics = new Set(members.flatMap((member) => subscribedBy(member, this.held.moment)));
    const wanted = [...topics].flatMap((topic) => {
      const { partitionCount = 0 } = this.held.topics.get(topic) ?? {};
      return Array.from({ length: partitionCount }, (_, partition) => `${topic}-${partition}`);
    });
    assert.deepEqual(members.flatMap(({ held }) => [...held.keys()]).sort(), wanted.sort(), 'each has an owner');
  }
}

describe('groups, in any history', () => {
  test('have one owner per partition, replay to the same state, and converge', async () => {
    await fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 60, size: 'max' }), (steps) => {
        const history = new History();
        for (const each of steps) {
          history.run(each);
          history.check();
        }
        const [slot] = history.clients.keys();
        if (slot !== undefined) history.run({ kind: 'torn', slot, value: steps[0]?.value ?? 0 });
        // This expires the members that have no client. The others must keep sending heartbeats meanwhile.
        for (let i = 0; i < 8; i++) {
          for (const client of [...history.clients.values()])
            history.run({ kind: 'beat', slot: client.slot, value: 0 });
          history.run({ kind: 'time', slot: 0, value: 100 });
          history.check();
        }
        history.settle();
      }),
      { numRuns: 500 },
    );
  });
});

const request = {
  groupId,
  memberId: '',
  newMemberId: 'm',
  instanceId: '',
  clientId: '',
  rackId: '',
  topics: ['a'],
  topicPattern: '',
  assignor: '',
  rebalanceTimeoutMs: 0,
};

test('IDs and names over the length limit are refused, because they could not be read back once stored', () => {
  const held = new ReplayingCoordinator();
  held.topics.set('a', { topicId: 'a', partitionCount: 1 });
  for (const name of ['memberId', 'instanceId', 'clientId', 'rackId'] as const) {
    const longest = { ...request, [name]: 'ä'.repeat(249) };
    held.carryOut(held.live.join(longest, held.moment));
    const tooLong = { ...request, [name]: 'ä'.repeat(250) };
    assert.throws(() => held.live.join(tooLong, held.moment), { code: 'INVALID_REQUEST', message: /250 characters/ });
    held.assertSame();
  }
  const joinGroup = (length) => held.live.join({ ...request, groupId: 'ä'.repeat(length) }, held.moment);
  held.carryOut(joinGroup(512));
  assert.throws(() => joinGroup(513), { code: 'INVALID_REQUEST', message: /1024 bytes/ });
  held.assertSame();
});

test('the default rebalance timeout is also capped at the maximum', () => {
  const held = new ReplayingCoordinator({ rebalanceTimeoutMaxMs: 10_000 });
  held.carryOut(held.live.join(request, held.moment));
  assert.equal(held.live.groups.get(groupId)?.members.get('m')?.rebalanceTimeoutMs, 10_000);
});
