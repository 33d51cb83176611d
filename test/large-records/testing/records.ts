/** Records at the limits, and assertions whose failure does not print megabytes. */
import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import { seededRandom } from '@fleetmq/shared';

export const mib = 2 ** 20;
export const large = { 'max.message.bytes': '20971520' };
export const raised = { 'limits.message-bytes': '24 MiB' };

const block = Buffer.from(seededRandom(1).bytes(mib)).toString('base64');
/** ASCII that hardly compresses. By default it nearly fills the largest batch. */
export const textOf = (label: string, bytes = 15 * mib - 2_048) => label.padEnd(bytes, block);

const summaryOf = (value) => `${String(value).slice(0, 8)} ${value.length} ${crc32(value)}`;
export function assertSame(actual, expected) {
  assert.deepEqual(actual.map(summaryOf), expected.map(summaryOf));
}

/** Reads partition 0 through Kafka's protocol. */
export async function fetchAll(wire, topic: string, count: number) {
  const records = [];
  const deadlineMs = performance.now() + 180_000;
  for (let offset = 0; records.length < count;) {
    assert.ok(performance.now() < deadlineMs, `only ${records.length} records arrived`);
    const fetched = await wire.fetch(topic, offset, { minBytes: 1, maxWaitMs: 1_000 });
    assert.match(fetched.error, /^(NONE|NOT_LEADER_OR_FOLLOWER)$/);
    records.push(...fetched.records.filter((each) => each.offset >= offset));
    offset = fetched.nextOffset ?? offset;
  }
  return records;
}

export const fetchValues = async (wire, topic: string, count: number) =>
  (await fetchAll(wire, topic, count)).map(({ value }) => value);
