/** A burst of callers that each write once neither locks others out nor makes the log forget a batch too early. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { attribute } from '@fleetmq/record';
import { tableChecksum } from '@fleetmq/shared';
import { logConfig } from '../config.ts';
import { decodeProducers, encodeProducers, exportProducers, ProducerMemory } from './producer-snapshot.ts';

const config = logConfig({ producerIdsBurstMax: 15_000 });
const plain = { producerEpoch: 0, baseSequence: 0, recordCount: 1, attributes: 0, idempotencyKey: '', crc: 0 };
const from = (id, fields = {}) => ({ ...plain, producerId: BigInt(id), ...fields });
const at = (appendTimeMs) => ({ leaderEpoch: 1, appendTimeMs });

function filled(count, batchOf) {
  const memory = new ProducerMemory(config);
  for (let offset = 1; offset <= count; offset++) {
    assert.equal(memory.check(batchOf(offset), at(0)), undefined);
    memory.note(batchOf(offset), offset, at(0));
  }
  return memory;
}

function decoded(bytes) {
  const memory = new ProducerMemory(config);
  assert.ok(decodeProducers(bytes, undefined, memory, tableChecksum));
  return memory;
}

test('a table grows to its burst limit and shrinks again, keeping open transactions, also after a restart', () => {
  const open = { attributes: attribute.transactional };
  const leader = filled(15_000, (id) => from(id, id === 1 ? open : {}));
  const restarted = decoded(encodeProducers(leader, 0, tableChecksum));
  const later = at(config.producerIdleMs + 1);
  for (const memory of [leader, restarted]) {
    for (let id = 1; id <= 15_000; id++) assert.equal(memory.check(from(id), at(1))?.baseOffset, id);
    assert.throws(() => memory.check(from(15_001), at(1)), { code: 'LIMIT_EXCEEDED' });
    assert.equal(memory.check(from(15_001), later), undefined);
    memory.note(from(15_001), 15_001, later);
    assert.equal(memory.table.size, config.producerIdsMax + 1);
    assert.equal(memory.check(from(1, { ...open, baseSequence: 1 }), later), undefined);
  }
  assert.deepEqual(encodeProducers(restarted, 0, tableChecksum), encodeProducers(leader, 0, tableChecksum));
});

test('an export that would exceed one message keeps the newest entries', () => {
  const keyed = (offset) => from(0, { idempotencyKey: String(offset).padEnd(256) });
  const { bytes, omitted } = exportProducers(filled(29_000, keyed), 29_000, tableChecksum);
  assert.ok(bytes.length <= 7 * 1024 * 1024 && omitted < 9_000);
  const copy = decoded(bytes);
  const found = [omitted, omitted + 1, 28_999, 29_000].map((offset) => copy.check(keyed(offset), at(1))?.baseOffset);
  assert.deepEqual(found, [undefined, omitted + 1, 28_999, undefined]);
});
