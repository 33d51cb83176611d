/** P23: what a broker deletes after its wall clock has jumped. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { nodeClock } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { TestFleet } from './testing/fleet.ts';
import { record, topicOf } from './testing/one-broker.ts';

const hourMs = 3_600_000;

async function brokerWithClock(fleet) {
  const clock = { jumpMs: 0, monotonicMs: nodeClock.monotonicMs, wallMs: () => nodeClock.wallMs() + clock.jumpMs };
  const start = () => fleet.startBroker(1, { broker: { 'retention-check-ms': 100, 'drain-ms': 100 } }, { clock });
  await start();
  const logOf = (topic) => fleet.broker(1).partitions.byName(topic, 0)?.log;
  const write = async (topic, retentionMs) => {
    const topicPartition = await topicOf(fleet, topic, { 'retention.ms': String(retentionMs) });
    const request = { topicPartition, records: [record('x')], acks: AcknowledgmentLevel.ACK_ALL };
    return fleet.clients(1).producer.produce(request);
  };
  const expired = (topic) => waitFor(`retention empties ${topic}`, () => logOf(topic)?.startOffset === 1);
  /** Each round visits all topics, so the second deletion shows that a whole round has run. */
  const retentionRound = async () => {
    for (const topic of ['first-probe', 'second-probe']) {
      await write(topic, 1);
      await expired(topic);
    }
  };
  return { clock, start, logOf, write, expired, retentionRound };
}

test('after a suspend, append times are current, and a restart deletes only what is really old', async () => {
  await using fleet = await TestFleet.start([]);
  const { clock, start, logOf, write, expired, retentionRound } = await brokerWithClock(fleet);
  await write('before', 6 * hourMs);
  clock.jumpMs = 9 * hourMs;
  const wokeAtMs = Math.floor(clock.wallMs());
  const { logAppendTime } = await write('after', 6 * hourMs);
  assert.ok(logAppendTime >= wokeAtMs, `${logAppendTime} is before ${wokeAtMs}`);
  await fleet.stopBroker(1);
  await start();
  await expired('before');
  await retentionRound();
  assert.equal(logOf('after').startOffset, 0);
});

test('an erroneous clock jump deletes nothing early and retains nothing forever', async () => {
  await using fleet = await TestFleet.start([]);
  const { clock, logOf, write, expired, retentionRound } = await brokerWithClock(fleet);
  await write('before', 6 * hourMs);
  clock.jumpMs = 100_000 * hourMs;
  await retentionRound();
  assert.equal(logOf('before').startOffset, 0);
  await write('stamped-in-the-future', 500);
  clock.jumpMs = 0;
  await expired('stamped-in-the-future');
});
