/** Tests Subscribe as a group member: what the gateway reports to the coordinator, and when the member leaves. */
import assert from 'node:assert/strict';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { create, fromBinary, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import {
  ConsumerService,
  FetchOffsetsRequestSchema,
  FetchOffsetsResponseSchema,
  type FetchResponse,
  type GroupHeartbeatRequest,
  GroupHeartbeatRequestSchema,
  GroupHeartbeatResponseSchema,
  IsolationLevel,
  SubscribeRequestSchema,
} from '@fleetmq/gen/client/consumer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { groupsTopic } from '@fleetmq/metadata';
import { createLaneTransport } from '@fleetmq/rpc';
import { DomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Bench, record, startBench } from './testing/gateway-bench.ts';

const heartbeatInterval = { nanos: 100_000_000 };
const member = { groupId: 'g', memberId: 'm', memberEpoch: 1 };
const [first, second] = [0, 1].map((partition) => ({ topic: 't', partition })) as [PartitionId, PartitionId];
type PartitionId = { readonly topic: string; readonly partition: number };

describe("a subscription's group membership", () => {
  let bench: Bench;
  let assigned: readonly PartitionId[];
  let beats: GroupHeartbeatRequest[];
  let calls: string[];
  /** Makes the next FetchOffsets that requires stable offsets fail, as if a transaction were open. */
  let isUnstable: boolean;

  const start = async (sections = {}): Promise<void> => {
    bench = await startBench({ 'http1-member-ms': 1_000 }, undefined, sections);
    bench.cluster.createTopic(groupsTopic, [1]);
    bench.cluster.createTopic('t', [1, 2]);
    await bench.settled();
    for (const place of [first, second]) bench.cluster.logs.append(place, [record('a'), record('b')]);
    [assigned, beats, calls, isUnstable] = [[first, second], [], [], false];
    /** The epoch increases with each change, as it does at a real coordinator. */
    bench.cluster.broker(1).onGroupCall = (method, request) => {
      calls.push(method);
      if (method === 'FetchOffsets') {
        if (isUnstable && fromBinary(FetchOffsetsRequestSchema, request).requireStable) {
          isUnstable = false;
          throw new DomainError('NOT_AVAILABLE', 'a transaction is open');
        }
        const offsets = fromBinary(FetchOffsetsRequestSchema, request).partitions.map((topicPartition) => ({
          topicPartition,
          ...(topicPartition.topic === 't' && topicPartition.partition === 0 && { offset: 1n }),
        }));
        return toBinary(FetchOffsetsResponseSchema, create(FetchOffsetsResponseSchema, { offsets }));
      }
      if (method !== 'GroupHeartbeat') return new Uint8Array(0);
      const beat = fromBinary(GroupHeartbeatRequestSchema, request);
      beats.push(beat);
      const isKnown = beat.owned.length === assigned.length;
      const assignment = isKnown ? undefined : { partitions: [...assigned] };
      const answer = { memberEpoch: Math.max(1, 4 - assigned.length), heartbeatInterval: { nanos: 10_000_000 } };
      const message = { ...answer, ...(assignment && { assignment }) };
      return toBinary(GroupHeartbeatResponseSchema, create(GroupHeartbeatResponseSchema, message));
    };
  };

  beforeEach(() => start());
  afterEach(() => bench[Symbol.asyncDispose]());

  /** Reads until `isEnough` returns true, and then cancels the stream. */
  const read = async (
    request: Pick<
      MessageInitShape<typeof SubscribeRequestSchema>,
      'maxAge' | 'releaseDelay' | 'stayMember' | 'isolationLevel' | 'commitStart'
    >,
    isEnough: (answers: readonly FetchResponse[]) => boolean,
  ): Promise<FetchResponse[]> => {
    const answers: FetchResponse[] = [];
    const leaving = new AbortController();
    const { signal } = leaving;
    for await (const answer of bench.consumer.subscribe({ ...member, ...request, heartbeatInterval }, { signal })) {
      answers.push(answer);
      if (isEnough(answers)) break;
    }
    leaving.abort();
    return answers;
  };
  const partitionsOf = (answer: FetchResponse | undefined): number[] | undefined =>
    answer?.assignment?.partitions.map(({ partition }) => partition);

  test("starts at the group's committed offsets, and leaves when the consumer disconnects", async () => {
    const answers = await read({}, (all) => all.flatMap(({ partitions }) => partitions).length === 2);
    // The stream's own heartbeats may come first.
    const first = answers.find(({ assignment }) => assignment !== undefined);
    assert.deepEqual([partitionsOf(first), first?.memberEpoch], [[0, 1], 2]);
    const offsets = answers.flatMap(({ partitions }) =>
      partitions.map(({ topicPartition, batches }) => [topicPartition?.partition, batches[0]?.records.length]),
    );
    assert.equal(offsets.length, 2);
    assert.ok(answers.every(({ cursor }) => cursor.length === 0));
    await waitFor('it leaves', () => calls.includes('LeaveGroup'));
    assert.deepEqual(beats[0]?.owned, [], 'it begins anew');
  });

  for (const [setting, expected] of [
    [undefined, [true, true, false]],
    [false, [false, true, false]],
  ] as const) {
    test(`commits its start as the request says, or else as the setting (${setting ?? 'unset'}) does`, async () => {
      await bench[Symbol.asyncDispose]();
      await start({ subscribe: { 'commit-start': setting } });
      const committed = [];
      for (const commitStart of [undefined, true, false]) {
        calls = [];
        await read({ commitStart }, (all) => all.flatMap(({ partitions }) => partitions).length === 2);
        await waitFor('it leaves', () => calls.includes('LeaveGroup'));
        committed.push(calls.includes('CommitOffsets'));
      }
      assert.deepEqual(committed, expected);
    });
  }

  test('keeps a revoked partition briefly, so that offsets can be committed', async () => {
    const answers = await read({ releaseDelay: { nanos: 200_000_000 } }, (all) => {
      if (partitionsOf(all.at(-1))?.length === 2) assigned = [second];
      return beats.at(-1)?.owned.length === 1;
    });
    const assignments = answers.filter(({ assignment }) => assignment !== undefined);
    assert.deepEqual(assignments.slice(0, 2).map(partitionsOf), [[0, 1], [1]]);
    assert.equal(assignments[1]?.memberEpoch, 3);
    const owned = beats.map((beat) => beat.owned.length);
    assert.ok(owned.filter((count) => count === 2).length > 1, `owned: ${owned}`);
  });

  test("waits for the group's open transactions at any isolation level", async () => {
    const hasRead = (all: readonly FetchResponse[]): boolean => all.some(({ partitions }) => partitions.length > 0);
    for (const isolationLevel of [IsolationLevel.READ_UNCOMMITTED, IsolationLevel.READ_COMMITTED]) {
      isUnstable = true;
      await read({ isolationLevel }, hasRead);
      assert.equal(isUnstable, false);
    }
  });

  test("reports a re-created topic, and reads it from the group's offsets in the new topic", async () => {
    const values: string[] = [];
    let [hasTold, isAnew] = [false, false];
    await read({}, (all) => {
      const { partitions = [] } = all.at(-1) ?? {};
      for (const { errorCode, batches } of partitions) {
        hasTold ||= errorCode === ErrorCode.TOPIC_NOT_FOUND;
        values.push(...batches.flatMap(({ records }) => records.map(({ value }) => new TextDecoder().decode(value))));
      }
      if (values.length === 4 && !isAnew) {
        isAnew = true;
        bench.cluster.deleteTopic('t');
        bench.cluster.createTopic('t', [1, 2]);
      }
      return values.length === 8;
    });
    assert.deepEqual(
      [hasTold, values.slice(4).toSorted()],
      [true, ['a', 'a', 'b', 'b']],
      'the fake topic has the old log',
    );
  });

  for (const [how, request] of [
    ['stays in the group when the stream reaches its maximum age', { maxAge: { nanos: 100_000_000 } }],
    ['stays in the group when the consumer requests it', { stayMember: true }],
  ] as const) {
    test(how, async () => {
      await read(request, () => !('maxAge' in request));
      await read({}, () => true);
      await waitFor('the second stream leaves', () => calls.includes('LeaveGroup'));
      await bench.gateway.stop();
      assert.equal(calls.filter((method) => method === 'LeaveGroup').length, 1);
    });
  }

  test('ends the stream early over HTTP/1.1, which cannot detect a stalled consumer, and stays for the next stream', async () => {
    const message = toBinary(SubscribeRequestSchema, create(SubscribeRequestSchema, member));
    const head = Buffer.alloc(5);
    head.writeUInt32BE(message.length, 1);
    for (let count = 0; count < 2; count++) {
      const answer = await fetch(`${bench.url}/rustmq.client.ConsumerService/Subscribe`, {
        method: 'POST',
        headers: { 'content-type': 'application/connect+proto', 'connect-protocol-version': '1' },
        body: Buffer.concat([head, message]),
        signal: AbortSignal.timeout(120_000),
      });
      assert.match(await answer.text(), /\{\}$/, 'it ends without an error');
    }
    assert.ok(!calls.includes('LeaveGroup'));
  });

  test("stops sending heartbeats at the stream's maximum age, even if the consumer is stalled", async () => {
    const windows = { streamBytes: 65_535 };
    await using transport = createLaneTransport({ baseUrl: bench.url, limits: { receiveBufferBytes: 0 }, windows });
    // This is more than all the buffers between the broker and the reader can hold.
    const long = record('x'.repeat(50_000));
    for (let count = 0; count < 400; count++) bench.cluster.logs.append(first, [long]);
    const request = create(SubscribeRequestSchema, { ...member, maxAge: { seconds: 1n } });
    const { subscribe } = ConsumerService.method;
    const stream = transport.rawServerStream(subscribe, toBinary(SubscribeRequestSchema, request));
    await stream.next();
    let [seen, still] = [0, 0];
    await waitFor('no heartbeat in 100 looks, where one is due each 10 ms', () => {
      still = beats.length === seen ? still + 1 : 0;
      seen = beats.length;
      return seen > 0 && still === 100;
    });
    await stream.return?.();
  });

  test('handles more partitions than fit in one call to a coordinator or a leader', async () => {
    // Most of the assigned partitions are not in the gateway's metadata yet.
    const known = 1_001;
    bench.cluster.createTopic('wide', Array(known).fill(1));
    assigned = Array.from({ length: 10_001 }, (_, partition) => ({ topic: 'wide', partition }));
    const ends = [assigned[0], assigned[known - 1]] as PartitionId[];
    for (const place of ends) bench.cluster.logs.append(place, [record('a')]);
    const answer = bench.cluster.broker(1).onGroupCall;
    bench.cluster.broker(1).onGroupCall = (method, request) => {
      if (method !== 'FetchOffsets') return answer(method, request);
      const { partitions } = fromBinary(FetchOffsetsRequestSchema, request);
      if (partitions.length > 10_000) throw new DomainError('INVALID_REQUEST', `${partitions.length} partitions`);
      return answer(method, request);
    };
    const answers = await read({}, (all) => all.flatMap(({ partitions }) => partitions).length === ends.length);
    const found = answers.flatMap(({ partitions }) =>
      partitions.map(({ topicPartition }) => topicPartition?.partition),
    );
    assert.deepEqual(found.toSorted(), [0, known - 1]);
  });

  test("continues while the group's state has too few replicas", async () => {
    const answer = bench.cluster.broker(1).onGroupCall;
    let refusals = 0;
    bench.cluster.broker(1).onGroupCall = (method, request) => {
      if (calls.length > 3 && refusals++ < 3) throw new DomainError('NOT_ENOUGH_REPLICAS', '1 in sync, 2 are needed');
      return answer(method, request);
    };
    await read({}, () => refusals > 3);
  });

  test("ends with the coordinator's error, without leaving the group", async () => {
    bench.cluster.broker(1).onGroupCall = (method) => {
      calls.push(method);
      throw new DomainError('UNKNOWN_MEMBER', 'it is none');
    };
    await assert.rejects(
      read({}, () => false),
      { code: 'UNKNOWN_MEMBER' },
    );
    assert.deepEqual(calls, ['GroupHeartbeat']);
  });
});
