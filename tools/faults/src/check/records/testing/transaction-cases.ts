/** Test cases for transaction guarantees, and for the effect of a commit or abort on other records. */
import { a, b, both, type Case } from './checked-case.ts';
import { partition } from './written-history.ts';

export const transactionCases: readonly Case[] = [
  {
    name: 'G1a',
    what: 'an aborted transaction',
    found: (history) =>
      history
        .txn(1, [{ partition, values: ['a'] }], 'fail')
        .assign(9)
        .poll(9, [a]),
    neighbours: {
      'one that was committed': (history) => {
        return history
          .txn(1, [{ partition, values: ['a'] }], { offsets: [0], polls: [] })
          .assign(9)
          .poll(9, [a]);
      },
      'its records are gaps': (history) => {
        const sent = history
          .txn(3, [{ partition, values: ['x'] }], 'fail')
          .send(['a'], [0])
          .send(['b'], [2]);
        const read = sent.assign(8, { isolation: 'read-uncommitted' }).poll(8, [a, [1, 'x'], [2, 'b']]);
        return read.assign(9).poll(9, [a, [2, 'b']]);
      },
    },
  },
  {
    name: 'G1c',
    what: 'two transactions polled what the other one sent',
    found: (history) => {
      const first = { offsets: [0], polls: [{ partition: 't/1', records: [[0, 'b']] as const }] };
      const second = { offsets: [0], polls: [{ partition, records: [a] }] };
      const one = history.txn(1, [{ partition, values: ['a'] }], first);
      return one.txn(2, [{ partition: 't/1', values: ['b'] }], second);
    },
    neighbours: {
      'only one polled from the other': (history) => {
        const second = { offsets: [0], polls: [{ partition, records: [a] }] };
        const one = history.txn(1, [{ partition, values: ['a'] }], { offsets: [0], polls: [] });
        return one.txn(2, [{ partition: 't/1', values: ['b'] }], second).poll(9, [[0, 'b']], { of: 't/1' });
      },
    },
  },
  {
    name: 'precommitted-read',
    what: 'a transaction polled what it had sent',
    found: (history) => {
      return history.txn(1, [{ partition, values: ['a'] }], { offsets: [0], polls: [{ partition, records: [a] }] });
    },
    neighbours: {
      'the next transaction of the same process': (history) => {
        const one = history.txn(1, [{ partition, values: ['a'] }], { offsets: [0], polls: [] });
        return one.txn(1, [], { offsets: [], polls: [{ partition, records: [a] }] });
      },
      'it uses READ_UNCOMMITTED': (history) => {
        const outcome = { offsets: [0], polls: [{ partition, records: [a] }] };
        return history.assign(1, { isolation: 'read-uncommitted' }).txn(1, [{ partition, values: ['a'] }], outcome);
      },
    },
  },
  {
    name: 'torn-transaction',
    what: 'a part of a transaction of unknown outcome is committed',
    found: (history) => history.txn(1, [{ partition, values: ['a', 'b'] }], 'info').poll(9, [a]),
    neighbours: {
      'all of it': (history) => history.txn(1, [{ partition, values: ['a', 'b'] }], 'info').poll(9, both),
      'none of it': (history) => history.txn(1, [{ partition, values: ['a', 'b'] }], 'info').poll(9, []),
      'seen before it was decided': (history) => {
        const sent = history.txn(1, [{ partition, values: ['a', 'b'] }], 'info');
        return sent.assign(9, { isolation: 'read-uncommitted' }).poll(9, [a]);
      },
      'the rest may be before the log start': (history) => {
        const sent = history.txn(1, [{ partition, values: ['a', 'b'] }], 'info').poll(9, [b]);
        return sent.exempt({ logStarts: { [partition]: 1 } });
      },
    },
  },
  {
    name: 'lost-write',
    what: 'compacted, and the later record of its key was aborted',
    found: (history) => {
      const sent = history
        .send(['a'], [0], { keys: ['k'] })
        .txn(1, [{ partition, values: ['b'], keys: ['k'] }], 'fail');
      const seen = sent.assign(8, { isolation: 'read-uncommitted' }).poll(8, [b]);
      return seen
        .send(['c'], [2], { keys: ['other'] })
        .poll(9, [[2, 'c']])
        .exempt({ compacted: ['t'] });
    },
    neighbours: {
      'it was committed': (history) => {
        const sent = history.send(['a'], [0], { keys: ['k'] });
        const all = sent.txn(1, [{ partition, values: ['b'], keys: ['k'] }], { offsets: [1], polls: [] });
        return all.poll(9, [b]).exempt({ compacted: ['t'] });
      },
      'it was an expired tombstone with an unknown outcome': (history) => {
        const sent = history
          .send(['a'], [0], { keys: ['k'] })
          .txn(1, [{ partition, values: ['b'], keys: ['k'], tombstones: [true] }], 'info');
        const seen = sent.assign(8, { isolation: 'read-uncommitted' }).poll(8, [b]);
        return seen
          .send(['c'], [2], { keys: ['other'] })
          .poll(9, [[2, 'c']])
          .exempt({ compacted: ['t'], expiredTombstones: ['t'] });
      },
    },
  },
];
