import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnreadableFrameError } from '@fleetmq/record';
import { DomainError, silentLogger } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';
import { ReadProblems } from './read-problems.ts';

const outage = new DomainError('NOT_AVAILABLE', 'down');
const loss = new UnreadableFrameError('BACKUP_CORRUPT', 'lost', 20);

function setUp() {
  const time = new HandClock();
  return { time, replica: { startOffset: 0 }, problems: new ReadProblems({ clock: time.clock, logger: silentLogger }) };
}

test('an outage is reported for a minute after its last failure', () => {
  const { time, replica, problems } = setUp();
  for (const nowMs of [50_000, 100_000]) {
    problems.add(replica, outage);
    time.moveTo(nowMs);
    assert.equal(problems.of(replica), 'down');
  }
  time.moveTo(110_000);
  assert.equal(problems.of(replica), undefined);
});

test('lost offsets are reported until they are read or deleted', () => {
  const { time, replica, problems } = setUp();
  for (const error of [loss, outage]) problems.add(replica, error);
  time.moveTo(86_400_000);
  for (const baseOffset of [0, 20]) problems.onRead(replica, { baseOffset, nextOffset: baseOffset + 10 });
  assert.match(problems.of(replica), /^lost/);
  problems.onRead(replica, { baseOffset: 10, nextOffset: 20 });
  assert.equal(problems.of(replica), undefined);

  problems.add(replica, loss);
  replica.startOffset = 19;
  assert.match(problems.of(replica), /^lost/);
  replica.startOffset = 20;
  assert.equal(problems.of(replica), undefined);
});
