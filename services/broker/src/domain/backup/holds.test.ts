import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeEdition, nextDiskEditions } from './holds.ts';

const edition = (coordinatorId, term, edition) => ({ coordinatorId, term, edition });
const [shared, last] = [edition(1, 998, 4), edition(3, 1_997, 9)];

function brokersWith(...inService) {
  return [1, 2, 3].map((brokerId) => {
    return { brokerId, diskId: `disk-${brokerId}`, state: inService.includes(brokerId) ? 'active' : 'fenced' };
  });
}

/** All brokers noted one edition, and broker 3 then wrote another while it was alone. */
const diskEditions = nextDiskEditions(nextDiskEditions([], brokersWith(1, 2, 3), shared), brokersWith(3), last);

function verdict(brokers, notes, { hasAllContent = false, ...point } = {}) {
  const hold = judgeEdition({
    point: { ...last, isEditionNoted: true, diskEditions, ...point },
    hasAllContent,
    brokers,
    notes,
  });
  return hold === undefined ? 'continues' : hold.awaitsBroker ? 'waits' : 'held';
}

test('a point keeps the last edition of a broker that is down, and drops a disk that was replaced or removed', () => {
  const ofDisk = (id, noted) => ({ ...noted, diskId: `disk-${id}` });
  assert.deepEqual(diskEditions, [ofDisk(1, shared), ofDisk(2, shared), ofDisk(3, last)]);
  assert.deepEqual(nextDiskEditions(diskEditions, brokersWith(1, 2, 3), undefined), diskEditions);
  const [first, second] = brokersWith();
  assert.deepEqual(nextDiskEditions(diskEditions, [first, { ...second, diskId: 'new' }], last), [ofDisk(1, shared)]);
});

test('brokers that were down during the last edition continue without the one that noted it', () => {
  assert.equal(verdict(brokersWith(1), [shared]), 'continues');
  assert.equal(verdict(brokersWith(1, 2), [edition(1, 1_995, 1)]), 'continues');
});

test('one broker with an older disk holds the backup, whichever others are down', () => {
  assert.equal(verdict(brokersWith(1), [edition(1, 998, 3)]), 'held');
  assert.equal(verdict(brokersWith(1), []), 'held');
  assert.equal(verdict(brokersWith(1), [edition(2, 998, 4)]), 'held');
  assert.equal(verdict(brokersWith(1, 3), [shared]), 'held');
  assert.equal(verdict(brokersWith(1, 3), [shared, last]), 'continues');
});

test('a replaced disk does not count as an older one', () => {
  const replaced = (...inService) => brokersWith(...inService).with(2, { ...brokersWith(3)[2], diskId: 'new' });
  assert.equal(verdict(replaced(1, 2), [shared]), 'continues');
  assert.equal(verdict(replaced(), []), 'waits');
  assert.equal(verdict(replaced(), [], { hasAllContent: true }), 'continues');
});

test('a point of 0.4.0 needs a note of its own edition', () => {
  const old = { diskEditions: [] };
  assert.equal(verdict(brokersWith(1, 2), [shared], old), 'waits');
  assert.equal(verdict(brokersWith(1, 2, 3), [shared], { ...old, hasAllContent: true }), 'held');
  assert.equal(verdict(brokersWith(1, 3), [last], old), 'continues');
  assert.equal(verdict(brokersWith(1, 2, 3), [], { ...old, isEditionNoted: false }), 'continues');
});
