import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RawMessage } from '@fleetmq/rpc';
import { silentLogger } from '@fleetmq/shared';
import { decodeReplicateGroup, encodeReplicateAnswers, type ReplicateMessage } from '../../wire/replicate.ts';
import type { Replica } from '../partitions/replica.ts';
import { defaultLinkLimits } from './link-options.ts';
import { Replicator } from './replicator.ts';

/** Timers whose clock the test advances. */
class Time {
  nowMs = 0;
  fired = 0;
  readonly #due = new Set<{ readonly atMs: number; readonly run: () => void }>();

  readonly after = (delayMs: number, run: () => void) => {
    const timer = { atMs: this.nowMs + delayMs, run };
    this.#due.add(timer);
    return { cancel: () => this.#due.delete(timer) };
  };

  /** Advances the clock, and lets each timer's consequences run before the next timer fires. */
  async pass(ms: number): Promise<void> {
    const endMs = this.nowMs + ms;
    for (;;) {
      await new Promise((resolve) => setImmediate(resolve));
      const [next] = [...this.#due].sort((left, right) => left.atMs - right.atMs);
      if (next === undefined || next.atMs > endMs) break;
      this.#due.delete(next);
      this.nowMs = Math.max(this.nowMs, next.atMs);
      this.fired++;
      next.run();
    }
    this.nowMs = endMs;
  }
}

function replicaOf(partition: number, mayRebuild = () => false): Replica {
  const leader = {
    leaderEpoch: 1,
    followerIds: [2],
    isr: { maximal: [1, 2] },
    sinceEpochOf: () => 0,
    mayRebuild,
    durableEndOf: () => 0,
  };
  const log = { startOffset: 0, endOffset: 0, epochs: [] };
  const told = { onFollowerSilent: () => undefined, onFollowerHeard: () => undefined };
  const state = { leader, highWatermark: 0 };
  return { topicId: 't', partition, name: `t-${partition}`, sendableEnd: 0, state, log, ...told } as unknown as Replica;
}

/** Simulates a follower that is still opening its logs and therefore rejects every message. */
function refusingCall() {
  let isOpen = true;
  const asked: ReplicateMessage[] = [];
  let wake = (): void => undefined;
  async function* answers(): AsyncGenerator<Uint8Array> {
    while (isOpen) {
      for (const { topicId, partition, correlationId } of asked.splice(0)) {
        const place = { topicId, partition, correlationId, leaderEpoch: 1, brokerEpoch: 1 };
        const nothing = {
          durableEndOffset: 0,
          diverged: false,
          divergingEpoch: 0,
          divergingEndOffset: 0,
          endOffset: 0,
        };
        yield encodeReplicateAnswers([{ errorCode: 'NOT_AVAILABLE', errorMessage: '', ...place, ...nothing }]);
      }
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    }
  }
  const send = (message: RawMessage): boolean => {
    const pieces = 'pieces' in message ? message.pieces : [message];
    asked.push(...decodeReplicateGroup(Buffer.concat(pieces as Uint8Array[])));
    wake();
    return true;
  };
  const close = (): void => {
    isOpen = false;
    wake();
  };
  return { send, close, drained: async () => undefined, responses: answers() };
}

function replicatorOf(time: Time, follower = { brokerEpoch: 1 }): Replicator {
  let turn = 0;
  const unary = async () => ({ message: { brokerEpoch: BigInt(follower.brokerEpoch), errorCode: 0 } });
  return new Replicator({
    localId: 1,
    clock: { monotonicMs: () => time.nowMs, wallMs: () => 0 },
    timers: time,
    logger: silentLogger,
    random: { next: () => (turn++ % 997) / 997 },
    limits: defaultLinkLimits,
    catchUpBytesPerSecond: 0,
    moveLimitOf: () => undefined,
    clusterId: () => 'c',
    brokerEpoch: () => 1,
    metadataVersion: () => 1,
    addressOf: () => ({ url: 'http://follower', ...follower }),
    transportOf: () => ({ rawBidi: refusingCall, unary }),
  } as unknown as ConstructorParameters<typeof Replicator>[0]);
}

test('thousands of partitions whose backoffs end at different times are checked together', async () => {
  const time = new Time();
  const replicator = replicatorOf(time);
  for (let partition = 0; partition < 500; partition++) replicator.refresh(replicaOf(partition));
  await time.pass(1_000);
  assert.ok(replicator.totals().messages > 1_000, 'they are tried again');
  assert.ok(time.fired < 60, `${time.fired} timers in a second`);
});

test('a restarted follower does not inherit the backoff of its previous incarnation', async () => {
  const time = new Time();
  const follower = { brokerEpoch: 1 };
  const replicator = replicatorOf(time, follower);
  const messagesAfterChange = async (): Promise<number> => {
    const before = replicator.totals().messages;
    replicator.onBrokerChanged(2);
    await time.pass(1_000);
    return replicator.totals().messages - before;
  };
  replicator.refresh(replicaOf(0));
  await time.pass(20_000);
  assert.ok((await messagesAfterChange()) <= 1, 'in the same life the pauses stay long');
  follower.brokerEpoch = 2;
  assert.ok((await messagesAfterChange()) >= 3, 'in a new one they begin with the shortest');
});

test('a follower that is told to rebuild its log is probed again soon, however long it has waited', async () => {
  const time = new Time();
  const replicator = replicatorOf(time);
  const replica = replicaOf(0, () => time.nowMs >= 20_000);
  replicator.refresh(replica);
  await time.pass(20_000);
  const before = replicator.totals().messages;
  replicator.refresh(replica);
  await time.pass(1_000);
  assert.ok(replicator.totals().messages - before >= 3);
});

test('the totals keep what a link sent after the link is closed', async () => {
  const time = new Time();
  const replicator = replicatorOf(time);
  const replica = replicaOf(0);
  replicator.refresh(replica);
  await time.pass(1_000);
  const before = replicator.totals();
  assert.ok(before.messages > 0);
  replica.state.leader = undefined;
  replicator.refresh(replica);
  await time.pass(1_000);
  assert.deepEqual(replicator.totals(), before);
});
