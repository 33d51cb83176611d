/** Test cases for records that are lost, are duplicated or should never have been stored. */
import { a, b, type Case, two } from './checked-case.ts';
import { partition } from './written-history.ts';

export const writtenCases: readonly Case[] = [
  {
    name: 'lost-write',
    what: 'acknowledged, but only later records were polled',
    found: (history) => two(history).assign(9).poll(9, [b]),
    neighbours: {
      'somebody polled it': (history) => two(history).assign(9).poll(9, [b]).poll(8, [a]),
      'it was not acknowledged': (history) => history.send(['a'], 'info').send(['b'], [1]).poll(9, [b]),
      'it has no response': (history) => history.send(['a'], 'open').send(['b'], [1]).poll(9, [b]),
      'acknowledged by its leader alone': (history) => {
        return history.send(['a'], [0], { acks: 'leader' }).send(['b'], [1]).poll(9, [b]);
      },
      'before the log start': (history) =>
        two(history)
          .poll(9, [b])
          .exempt({ logStarts: { [partition]: 1 } }),
      'power loss under an unsafe flush policy': (history) =>
        two(history)
          .poll(9, [b])
          .exempt({ unsafeFlush: ['t'] }),
      'compacted, with a later record of its key': (history) => {
        const sent = history.send(['a'], [0], { keys: ['k'] }).send(['b'], [1], { keys: ['k'] });
        return sent.poll(9, [b]).exempt({ compacted: ['t'] });
      },
    },
  },
  {
    name: 'lost-write',
    what: 'compacted, but it is the last record of its key',
    found: (history) => {
      const sent = history.send(['a'], [0], { keys: ['k'] }).send(['b'], [1], { keys: ['other'] });
      return sent.poll(9, [b]).exempt({ compacted: ['t'] });
    },
    neighbours: {},
  },
  {
    name: 'lost-write',
    what: 'a tombstone that has not expired',
    found: (history) => {
      const sent = history.send(['a'], [0], { keys: ['k'], tombstones: [true] }).send(['b'], [1], { keys: ['other'] });
      return sent.poll(9, [b]).exempt({ compacted: ['t'] });
    },
    neighbours: {
      'it has expired': (history) => {
        const sent = history
          .send(['a'], [0], { keys: ['k'], tombstones: [true] })
          .send(['b'], [1], { keys: ['other'] });
        return sent.poll(9, [b]).exempt({ compacted: ['t'], expiredTombstones: ['t'] });
      },
      'a record deleted by a tombstone that was never read': (history) => {
        const sent = history
          .send(['a'], [0], { keys: ['k'] })
          .send(['b'], [1], { keys: ['other'] })
          .send(['c'], [null], { keys: ['k'], tombstones: [true], acks: 'leader' });
        return sent.poll(9, [b]).exempt({ compacted: ['t'], expiredTombstones: ['t'] });
      },
    },
  },
  {
    name: 'unseen',
    what: 'acknowledged above everything that was polled',
    found: (history) => two(history).poll(9, [a]),
    neighbours: {
      'eventually polled': (history) => two(history).poll(9, [a]).poll(9, [b]),
      'sent with ACK_NONE': (history) => {
        return history.send(['a'], [0]).send(['b'], [null], { acks: 'none' }).poll(9, [a]);
      },
    },
  },
  {
    name: 'duplicate',
    what: 'one value at two offsets',
    found: (history) => history.send(['a'], [0]).poll(9, [a, [1, 'a']]),
    neighbours: {
      'polled at the same offset by two readers': (history) => history.send(['a'], [0]).poll(9, [a]).poll(8, [a]),
      'an ACK_NONE offset is not binding': (history) => {
        return history.send(['a'], [5], { acks: 'none' }).poll(9, [a]);
      },
    },
  },
  {
    name: 'duplicate',
    what: 'acknowledged at one offset, polled at another',
    found: (history) => history.send(['a'], [0]).poll(9, [[3, 'a']]),
    neighbours: {
      'the response was lost': (history) => history.send(['a'], 'info').poll(9, [[3, 'a']]),
    },
  },
  {
    name: 'inconsistent-offsets',
    what: 'one offset with two values for two readers',
    found: (history) => {
      return history
        .send(['a'], 'info')
        .send(['b'], 'info', { process: 2 })
        .poll(8, [a])
        .poll(9, [[0, 'b']]);
    },
    neighbours: {
      'equal offsets of two partitions': (history) => {
        return history
          .send(['a'], [0])
          .send(['b'], [0], { to: 't/1' })
          .poll(8, [a])
          .poll(8, [[0, 'b']], { of: 't/1' });
      },
      'acknowledged by a leader that was lost': (history) => {
        return history
          .send(['a'], [0], { acks: 'leader' })
          .send(['b'], [0], { process: 2 })
          .poll(9, [[0, 'b']]);
      },
    },
  },
  {
    name: 'unwritten-read',
    what: 'polled from a partition that it was not sent to',
    found: (history) => {
      return history
        .send(['a'], [0], { to: 't/1' })
        .poll(8, [a], { of: 't/1' })
        .poll(9, [[7, 'a']]);
    },
    neighbours: {
      'sent to both': (history) => {
        const sent = history.send(['a'], [0], { to: 't/1' }).send(['a'], [7]);
        return sent.poll(8, [a], { of: 't/1' }).poll(9, [[7, 'a']]);
      },
    },
  },
  {
    name: 'G1a',
    what: 'a failed send was polled',
    found: (history) => history.send(['a'], 'fail').poll(9, [a]),
    neighbours: {
      'of unknown outcome': (history) => history.send(['a'], 'info').poll(9, [a]),
      'an aborted transaction under READ_UNCOMMITTED': (history) => {
        const sent = history.txn(1, [{ partition, values: ['a'] }], 'fail');
        return sent.assign(9, { isolation: 'read-uncommitted' }).poll(9, [a]);
      },
    },
  },
  {
    name: 'G1a',
    what: 'a failed send was polled under READ_UNCOMMITTED',
    found: (history) => history.send(['a'], 'fail').assign(9, { isolation: 'read-uncommitted' }).poll(9, [a]),
    neighbours: {},
  },
];
