import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { segmentGranularity, segmentMarker, supportedFeatures } from '@fleetmq/metadata';
import {
  type BrokerEpoch,
  type BrokerId,
  DomainError,
  type LogIndex,
  type MetadataVersion,
  type PartitionEpoch,
  type PartitionId,
  type Term,
  type TopicId,
} from '@fleetmq/shared';
import { nodeClock, nodeTimers } from '@fleetmq/shared/node';
import type { FenceBroker, MetadataCommand, SetClusterId } from '../../domain/commands.ts';
import { LeadershipState } from './leadership.ts';
import { Proposals, type ProposalsOptions } from './propose.ts';

const command: SetClusterId = { kind: 'set-cluster-id', clusterId: 'c', features: new Map() };
const endpoints = new Map([[2, { controllerId: 2, host: '10.0.0.2', port: 7621 }]]);

class Fixture {
  readonly leadership = new LeadershipState(endpoints, { role: 'StateFollower', leaderId: 2, term: 4 as Term });
  readonly places: { index: LogIndex; term: Term }[] = [];
  refusal: DomainError | undefined;
  drop: DomainError | undefined;
  readonly proposals: Proposals;

  constructor(options: Partial<ProposalsOptions> = {}) {
    this.proposals = new Proposals({
      driver: {
        propose: () => {
          if (this.drop !== undefined) return this.drop;
          const place = { index: (10 + this.places.length) as LogIndex, term: this.leadership.term };
          this.places.push(place);
          return place;
        },
      },
      leadership: this.leadership,
      featuresInUse: () => supportedFeatures,
      clock: nodeClock,
      timers: nodeTimers,
      pendingMax: 2,
      timeoutMs: 10_000,
      commandBytesMax: 1_000,
      refusal: () => this.refusal,
      ...options,
    });
  }

  lead(): void {
    this.leadership.update({ role: 'StateLeader', leaderId: 1, term: 5 as Term });
    this.leadership.applied(5 as Term);
  }
}

const hasCode = (code: string) => (error: unknown) => error instanceof DomainError && error.code === code;
const ok = { events: [], result: undefined } as const;

describe('proposals', () => {
  test('a command is appended only once its feature level is active', async () => {
    const brokerId = 1 as BrokerId;
    const partition = { topicId: 'a'.repeat(32) as TopicId, partition: 0 as PartitionId };
    const failure = { ...partition, brokerId, brokerEpoch: 1 as BrokerEpoch, needsNewEpoch: false };
    const expectedVersion = 1 as MetadataVersion;
    const cases: readonly (readonly [number, MetadataCommand])[] = [
      [5, { kind: 'elect-proven', replicas: [] }],
      [5, { kind: 'fail-replica', ...failure, alsoFailed: [2 as BrokerId] }],
      [13, { kind: 'alter-config', topicId: partition.topicId, set: new Map([segmentMarker]), remove: [] }],
      [20, { kind: 'alter-config', topicId: partition.topicId, set: new Map([segmentGranularity]), remove: [] }],
      [24, { kind: 'alter-config', topicId: partition.topicId, set: new Map([['erasable', 'true']]), remove: [] }],
      [24, { kind: 'alter-config', topicId: undefined, set: new Map(), remove: [], expectedVersion }],
      [24, { kind: 'start-reassignment', reassignmentId: 'r', moves: [] }],
      [24, { kind: 'elect-unclean', ...partition, targetId: brokerId, partitionEpoch: 1 as PartitionEpoch }],
      [24, { kind: 'alter-security', put: [], remove: ['key'], onlyIfNoUsers: false }],
    ];
    for (const [needed, each] of cases) {
      let level = needed - 1;
      const fixture = new Fixture({ featuresInUse: () => new Map([['metadata.version', level]]) });
      fixture.lead();
      const message = new RegExp(`needs metadata.version ${needed}, and the cluster is at ${level}`);
      await assert.rejects(fixture.proposals.submit(each), { code: 'NOT_AVAILABLE', message });
      assert.deepEqual(fixture.places, [], each.kind);
      level = needed;
      const proposed = fixture.proposals.submit(each);
      fixture.proposals.settle({ index: 10 as LogIndex, term: 5 as Term }, ok);
      assert.equal(await proposed, ok);
    }
  });

  test('followers redirect to the leader, and a leader that has not applied its term asks for a retry', async () => {
    const fixture = new Fixture();
    await assert.rejects(fixture.proposals.propose(command), (error) => {
      return hasCode('NOT_LEADER')(error) && (error as DomainError).leaderHint === '2@10.0.0.2:7621';
    });
    fixture.leadership.update({ role: 'StateLeader', leaderId: 1, term: 5 as Term });
    await assert.rejects(fixture.proposals.propose(command), hasCode('NOT_AVAILABLE'));
    fixture.leadership.applied(4 as Term);
    await assert.rejects(fixture.proposals.propose(command), hasCode('NOT_AVAILABLE'));
    fixture.leadership.applied(5 as Term);
    const proposed = fixture.proposals.propose(command);
    fixture.proposals.settle({ index: 10 as LogIndex, term: 5 as Term }, ok);
    assert.equal(await proposed, undefined);
  });

  test("a refused command returns the state machine's error, and an overwritten one is reported as dropped", async () => {
    const fixture = new Fixture();
    fixture.lead();
    const refused = fixture.proposals.propose(command);
    const error = new DomainError('WRONG_CLUSTER', 'no');
    fixture.proposals.settle({ index: 10 as LogIndex, term: 5 as Term }, { events: [], error });
    await assert.rejects(refused, hasCode('WRONG_CLUSTER'));
    const replaced = fixture.proposals.propose(command);
    fixture.proposals.settle({ index: 11 as LogIndex, term: 6 as Term }, ok);
    await assert.rejects(replaced, hasCode('PROPOSAL_DROPPED'));
  });

  test('P5: the outcome is unknown after a loss of leadership, a timeout or a cancellation', async () => {
    const fixture = new Fixture();
    fixture.lead();
    const lost = fixture.proposals.propose(command);
    fixture.leadership.update({ role: 'StateFollower', leaderId: 2, term: 6 as Term });
    await assert.rejects(lost, (error) => hasCode('TIMEOUT')(error) && (error as DomainError).outcomeUnknown);
    const slow = new Fixture({ timeoutMs: 5 });
    slow.lead();
    await assert.rejects(slow.proposals.propose(command), hasCode('TIMEOUT'));
    const caller = new AbortController();
    slow.lead();
    const abandoned = slow.proposals.propose(command, caller.signal);
    caller.abort();
    await assert.rejects(abandoned, hasCode('TIMEOUT'));
  });

  test('are limited in number and size, and fail if the Raft core or the disk refuses them', async () => {
    const fixture = new Fixture();
    fixture.lead();
    const waiting = [fixture.proposals.propose(command), fixture.proposals.propose(command)];
    await assert.rejects(fixture.proposals.propose(command), hasCode('LIMIT_EXCEEDED'));
    fixture.proposals.close();
    for (const each of waiting) await assert.rejects(each, hasCode('TIMEOUT'));
    const long = { ...command, clusterId: 'c'.repeat(2_000) };
    await assert.rejects(fixture.proposals.propose(long), hasCode('REQUEST_TOO_LARGE'));
    fixture.drop = new DomainError('PROPOSAL_DROPPED', 'transfer under way');
    await assert.rejects(fixture.proposals.propose(command), hasCode('PROPOSAL_DROPPED'));
    fixture.refusal = new DomainError('DISK_FULL', 'full');
    await assert.rejects(fixture.proposals.propose(command), hasCode('DISK_FULL'));
  });

  test('operator commands and broker commands do not crowd each other out', async () => {
    const fence: FenceBroker = { kind: 'fence-broker', brokerId: 1 as BrokerId, brokerEpoch: 1 as BrokerEpoch };
    for (const [storm, other] of [
      [command, fence],
      [fence, command],
    ] as const) {
      const fixture = new Fixture();
      fixture.lead();
      const waiting = [fixture.proposals.propose(storm), fixture.proposals.propose(storm)];
      await assert.rejects(fixture.proposals.propose(storm), hasCode('LIMIT_EXCEEDED'));
      const done = fixture.proposals.propose(other);
      fixture.proposals.settle({ index: 12 as LogIndex, term: 5 as Term }, ok);
      await done;
      // A completed proposal frees its slot.
      fixture.proposals.settle({ index: 10 as LogIndex, term: 5 as Term }, ok);
      waiting.push(fixture.proposals.propose(storm));
      fixture.proposals.close();
      const outcomes = await Promise.allSettled(waiting);
      assert.deepEqual(
        outcomes.map(({ status }) => status),
        ['fulfilled', 'rejected', 'rejected'],
      );
      assert.equal(fixture.places.length, 4);
    }
  });
});
