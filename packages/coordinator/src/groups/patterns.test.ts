import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { RE2JS } from 're2js';
import { kafkaPatternLimits, TopicPatterns } from './patterns.ts';

const names = ['audit', 'orders', 'orders-eu', 'orders-us'];

test('a pattern matches whole names, tracks the topic list, and returns the same array while its matches are unchanged', () => {
  const patterns = new TopicPatterns();
  const found = patterns.matching('orders(-.*)?', names);
  assert.deepEqual(found, ['orders', 'orders-eu', 'orders-us']);
  assert.equal(patterns.matching('orders(-.*)?', [...names, 'payments']), found);
  assert.deepEqual(patterns.matching('orders(-.*)?', ['orders-asia', 'orders-us']), ['orders-asia', 'orders-us']);
  assert.deepEqual(patterns.matching('rder', names), []);
  assert.deepEqual(patterns.matching('(?i)AUDIT', names), ['audit']);
});

describe('refused patterns', () => {
  const hostile = ['(', '(?=a)b', '(a)\\1', 'a{1000}', '((a{30}){30}){30}', '('.repeat(240), 'a'.repeat(250)];
  for (const pattern of hostile) {
    test(pattern.slice(0, 30), () => {
      assert.throws(() => new TopicPatterns().matching(pattern, names), {
        code: 'INVALID_REQUEST',
        message: /topic_pattern/,
      });
    });
  }
});

test('a long topic list is matched in slices, and each topic is checked once', () => {
  const patterns = new TopicPatterns();
  const many = Array.from({ length: 5_000 }, (_, index) => `${'a'.repeat(200)}${String(index).padStart(5, '0')}`);
  const dear = '(?:a?){60}a*[0-9]*7';
  const slices = (list: readonly string[]): number => [...patterns.lookAhead(dear, list)].length;
  assert.ok(slices(many) > 50);
  assert.equal(slices([...many, 'b']), 0);
  assert.equal(patterns.matching(dear, many).length, 500);
});

test('a long pattern with many repetitions is refused without being compiled', ({ mock }) => {
  const compile = mock.method(RE2JS, 'compile');
  assert.throws(
    () => new TopicPatterns(kafkaPatternLimits).matching(`(${'a'.repeat(1_900)}){999,}`, names),
    /too large/,
  );
  assert.equal(compile.mock.callCount(), 0);
});
