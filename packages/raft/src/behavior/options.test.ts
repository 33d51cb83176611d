/** The defaults and ranges of the options, and the logger port. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { appendThread, applyThread, MemoryStorage, Raft, type RaftOptions } from '../index.ts';
import { silentRaftLogger } from '../logger.ts';
import { resolveConfig } from '../options.ts';
import { assertHas } from './testing/expect.ts';
import { TestNode } from './testing/test-node.ts';

const required = { id: 1, storage: new MemoryStorage(), random: () => 0 };

test('omitted options get their defaults', () => {
  assert.deepEqual(resolveConfig(required), {
    ...required,
    logger: silentRaftLogger,
    electionTicks: 10,
    applied: 0,
    maxSizePerMsg: 2 ** 20,
    maxCommittedSizePerReady: 4 * 2 ** 20,
    maxUncommittedEntriesSize: 64 * 2 ** 20,
    maxInflightMsgs: 256,
    maxInflightBytes: 16 * 2 ** 20,
    maxPendingReads: 4096,
  });
});

const invalid: Partial<RaftOptions>[] = [
  { id: 0 },
  { id: 2.5 },
  { id: appendThread },
  { id: applyThread },
  { electionTicks: 1 },
  { electionTicks: Infinity },
  { applied: -1 },
  { applied: 0.5 },
  { maxSizePerMsg: -1 },
  { maxSizePerMsg: Infinity },
  { maxCommittedSizePerReady: 0 },
  { maxUncommittedEntriesSize: 0 },
  { maxInflightMsgs: 0 },
  { maxInflightMsgs: Number.NaN },
  { maxInflightBytes: 99, maxSizePerMsg: 100 },
  { maxInflightBytes: 0, maxSizePerMsg: 0 },
  { maxPendingReads: 0 },
];
for (const options of invalid) {
  test(`${inspect(options)} is rejected`, () => {
    assert.throws(() => resolveConfig({ ...required, ...options }), { code: 'INVALID_CONFIG' });
    assert.throws(() => new Raft({ ...required, ...options }), { code: 'INVALID_CONFIG' });
  });
}

const valid: Partial<RaftOptions>[] = [
  { id: applyThread - 1 },
  { electionTicks: 2 },
  { maxSizePerMsg: 0, maxInflightBytes: 1 },
  { maxSizePerMsg: Infinity, maxInflightBytes: Infinity },
  { maxInflightMsgs: Infinity, maxPendingReads: 1.5 },
  { maxCommittedSizePerReady: 1, maxUncommittedEntriesSize: 1 },
];
for (const options of valid) {
  test(`${inspect(options)} is accepted`, () => {
    assertHas(resolveConfig({ ...required, ...options }), options);
  });
}

test('the logger hears of an election, and is warned when the leader loses its quorum', () => {
  const info: string[] = [];
  const warnings: string[] = [];
  const logger = {
    ...silentRaftLogger,
    info: (line: string) => info.push(line),
    warn: (line: string) => warnings.push(line),
  };
  const node = new TestNode({ logger });
  node.win();
  assert.deepEqual(info, ['won the election']);
  assert.deepEqual(warnings, []);
  node.tick(10);
  assert.equal(typeof warnings.at(-1), 'string');
});

test('an option that is undefined gets its default', () => {
  const needed = { id: 1, storage: new MemoryStorage(), random: () => 0 };
  const config = resolveConfig({
    ...needed,
    electionTicks: undefined,
    maxSizePerMsg: undefined,
    logger: undefined,
  });
  assert.deepEqual(config, resolveConfig(needed));
});
