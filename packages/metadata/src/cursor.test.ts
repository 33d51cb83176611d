import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { isDomainError, type TopicId, tableChecksum } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { CursorEncoder, type CursorEntry, decodeCursor, encodeCursor } from './index.ts';

const entry: fc.Arbitrary<CursorEntry> = fc
  .tuple(fc.stringMatching(/^[0-9a-f]{32}$/), fc.nat(100_000), fc.maxSafeNat())
  .map(([topicId, partition, nextOffset]) => ({ topicId: topicId as TopicId, partition, nextOffset }));
const sorted = (entries: readonly CursorEntry[]): CursorEntry[] =>
  [...entries].sort((left, right) => (left.topicId < right.topicId ? -1 : left.topicId > right.topicId ? 1 : 0));

describe('cursor', () => {
  test('round-trips its entries', async () => {
    await fc.assert(
      fc.property(fc.array(entry), (entries) => {
        const decoded = decodeCursor(encodeCursor(entries, tableChecksum), tableChecksum);
        assert.deepEqual(sorted(decoded), sorted(entries));
      }),
    );
  });

  test('is the same when it is updated in place, and earlier cursors do not change', async () => {
    const topicId = fc.constantFrom('a'.repeat(32), 'b'.repeat(32));
    const offset = fc.option(fc.oneof(fc.nat(200), fc.maxSafeNat()));
    await fc.assert(
      fc.property(fc.array(fc.tuple(topicId, fc.nat(2), offset), { size: 'medium' }), (changes) => {
        const encoder = new CursorEncoder([], tableChecksum);
        // Topics stay in the order in which they were first set.
        const model = new Map();
        const [actual, expected] = [[], []];
        for (const [topicId, partition, nextOffset] of changes) {
          const changed = { topicId, partition, nextOffset };
          if (nextOffset === null) {
            encoder.delete(changed);
            model.get(topicId)?.delete(partition);
          } else {
            encoder.set(changed);
            model.set(topicId, (model.get(topicId) ?? new Map()).set(partition, changed));
          }
          actual.push(encoder.encode());
          const entries = [...model.values()].flatMap((partitions) => [...partitions.values()]);
          expected.push(encodeCursor(entries, tableChecksum));
        }
        assert.deepEqual(actual, expected);
      }),
    );
  });

  test('is refused if any bit is flipped or it is truncated', () => {
    const cursor = encodeCursor([{ topicId: 'ab'.repeat(16) as TopicId, partition: 3, nextOffset: 77 }], tableChecksum);
    const refused = (bytes: Uint8Array): void => {
      assert.throws(() => decodeCursor(bytes, tableChecksum), { code: 'INVALID_REQUEST' });
    };
    for (let bit = 0; bit < cursor.length * 8; bit++) {
      const damaged = cursor.slice();
      damaged[bit >> 3] = (damaged[bit >> 3] as number) ^ (1 << (bit & 7));
      refused(damaged);
    }
    for (let length = 0; length < cursor.length; length++) refused(cursor.subarray(0, length));
  });

  test('is refused if it is malformed despite a valid checksum', () => {
    const sealed = (...bytes: number[]): Uint8Array => {
      const body = Uint8Array.from(bytes);
      const cursor = new Uint8Array(body.length + 4);
      cursor.set(body);
      new DataView(cursor.buffer).setUint32(body.length, tableChecksum.crc32(body), true);
      return cursor;
    };
    const topicId = new Array<number>(16).fill(1);
    for (const lie of [
      sealed(1, 0), // an unsupported version
      sealed(2, 1), // a missing topic
      sealed(2, 1, ...topicId, 2, 0, 0), // a missing partition
      sealed(2, 1, ...topicId, 0xff, 0xff, 0xff, 0xff, 0x0f), // a maliciously large count
      sealed(2, 0, 0), // trailing bytes
    ]) {
      assert.throws(() => decodeCursor(lie, tableChecksum), { code: 'INVALID_REQUEST' });
    }
  });

  test('fails with a DomainError for arbitrary bytes', async () => {
    const sealed = (body: Uint8Array): Uint8Array => {
      const cursor = new Uint8Array(body.length + 5);
      cursor.set([2, ...body]);
      const end = cursor.length - 4;
      new DataView(cursor.buffer).setUint32(end, tableChecksum.crc32(cursor.subarray(0, end)), true);
      return cursor;
    };
    const bytes = fc.uint8Array({ maxLength: 60 });
    await fc.assert(
      fc.property(fc.oneof(bytes, bytes.map(sealed)), (input) => {
        try {
          decodeCursor(input, tableChecksum);
        } catch (error) {
          assert.ok(isDomainError(error), `${error}`);
        }
      }),
      { numRuns: 1_000 },
    );
  });
});
