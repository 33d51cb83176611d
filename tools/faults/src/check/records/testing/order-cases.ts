/** Test cases for the order of sends and polls, and for lag. */
import { a, b, both, type Case, two } from './checked-case.ts';
import { partition } from './written-history.ts';

export const orderCases: readonly Case[] = [
  {
    name: 'poll-skip',
    what: 'two polls jump over a value that another process polled',
    found: (history) => {
      return two(history)
        .send(['c'], [2])
        .poll(8, [...both, [2, 'c']])
        .poll(9, [a])
        .poll(9, [[2, 'c']]);
    },
    neighbours: {
      'nothing is known between them': (history) => {
        return history
          .send(['a'], [0])
          .send(['c'], [2])
          .poll(9, [a])
          .poll(9, [[2, 'c']]);
      },
      'a new assignment': (history) => {
        const read = two(history)
          .send(['c'], [2])
          .poll(8, [...both, [2, 'c']])
          .poll(9, [a]);
        return read.assign(9).poll(9, [[2, 'c']]);
      },
      'a new subscription': (history) => {
        const read = two(history)
          .send(['c'], [2])
          .poll(8, [...both, [2, 'c']])
          .poll(9, [a]);
        return read.subscribe(9).poll(9, [[2, 'c']]);
      },
      'a rebalance': (history) => {
        const read = two(history)
          .send(['c'], [2])
          .poll(8, [...both, [2, 'c']])
          .poll(9, [a]);
        return read.poll(9, [[2, 'c']], { rebalanced: [partition] });
      },
      'a rebalance between them': (history) => {
        const read = two(history)
          .send(['c'], [2])
          .poll(8, [...both, [2, 'c']])
          .poll(9, [a]);
        return read.poll(9, [], { rebalanced: [partition] }).poll(9, [[2, 'c']]);
      },
      'the log starts after it': (history) => {
        const read = two(history)
          .send(['c'], [2])
          .poll(8, [...both, [2, 'c']])
          .poll(9, [a])
          .poll(9, [[2, 'c']]);
        return read.exempt({ logStarts: { [partition]: 2 } });
      },
    },
  },
  {
    name: 'nonmonotonic-poll',
    what: 'a poll goes back',
    found: (history) => two(history).poll(9, both).poll(9, [a]),
    neighbours: {
      'another process': (history) => two(history).poll(9, both).poll(8, [a]),
      'a new assignment': (history) => two(history).poll(9, both).assign(9).poll(9, both),
    },
  },
  {
    name: 'nonmonotonic-poll',
    what: 'a record is delivered twice',
    found: (history) => two(history).poll(9, [a]).poll(9, both),
    neighbours: {},
  },
  {
    name: 'int-poll-skip',
    what: 'one poll leaves out a value',
    found: (history) =>
      two(history)
        .send(['c'], [2])
        .poll(8, [...both, [2, 'c']])
        .poll(9, [a, [2, 'c']]),
    neighbours: {
      'a gap in which nothing is known': (history) => {
        return history
          .send(['a'], [0])
          .send(['c'], [2])
          .poll(9, [a, [2, 'c']]);
      },
    },
  },
  {
    name: 'int-nonmonotonic-poll',
    what: 'one poll delivers records out of order',
    found: (history) => two(history).poll(9, [b, a]),
    neighbours: { 'in order': (history) => two(history).poll(9, both) },
  },
  {
    name: 'nonmonotonic-send',
    what: 'a later send has a lower offset',
    found: (history) => history.send(['b'], [1]).send(['a'], [0]).poll(9, both),
    neighbours: {
      'another process': (history) => history.send(['b'], [1]).send(['a'], [0], { process: 2 }).poll(9, both),
      'concurrent sends without idempotence': (history) => {
        const answerB = history.start(['b'], { idempotent: false });
        history.start(['a'], { idempotent: false })([0]);
        answerB([1]);
        return history.poll(9, both);
      },
    },
  },
  {
    name: 'nonmonotonic-send',
    what: 'a response was lost, and a later send has a lower offset',
    found: (history) => history.send(['b'], 'info').send(['a'], [0]).poll(9, both),
    neighbours: {
      'without idempotence, it may arrive late': (history) => {
        const idempotent = false;
        return history.send(['b'], 'info', { idempotent }).send(['a'], [0], { idempotent }).poll(9, both);
      },
    },
  },
  {
    name: 'nonmonotonic-send',
    what: 'concurrent sends of one idempotent producer are reordered',
    found: (history) => {
      const answerB = history.start(['b']);
      history.start(['a'])([0]);
      answerB([1]);
      return history.poll(9, both);
    },
    neighbours: {},
  },
  {
    name: 'int-nonmonotonic-send',
    what: 'the values of one send are reordered',
    found: (history) => history.send(['b', 'a'], [1, 0]).poll(9, both),
    neighbours: { 'in order': (history) => history.send(['a', 'b'], [0, 1]).poll(9, both) },
  },
  {
    name: 'worst-realtime-lag',
    what: 'a poll after healing misses an available record',
    found: (history) => {
      const early = two(history).healed().assign(9, { from: 'earliest' }).poll(9, [a]);
      return early.wait(100).poll(9, []).poll(9, [b]);
    },
    neighbours: {
      'it polled once, late': (history) => {
        return two(history).healed().assign(9, { from: 'earliest' }).wait(100).poll(9, both);
      },
      'before healing': (history) => {
        const early = two(history).assign(9, { from: 'earliest' }).poll(9, [a]);
        return early.wait(100).poll(9, []).healed().poll(9, [b]);
      },
    },
    options: { lagMaxMs: 50 },
  },
];
