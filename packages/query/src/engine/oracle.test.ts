/** Compares the CEL subset with @bufbuild/cel, an independent implementation, on random expressions and records. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isCelError, isCelList, isCelMap, run } from '@bufbuild/cel';
import { strings } from '@bufbuild/cel/ext';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import * as fc from 'fast-check';
import { chunkOf, scanJob } from '../testing/jobs.ts';
import { runJob } from './run-job.ts';

const texts = ['', 'a', 'ab', 'Ab,c', ' é ', '12', '-7'];
const text = fc.constantFrom(...texts);
const number = fc.constantFrom(0, 1, 2, -3, 2.5, 1e15);

const records = fc.record({
  key: text,
  header: text,
  timestampMs: fc.integer({ min: 0, max: 4e12 }),
  value: fc.record(
    {
      n: number,
      s: text,
      b: fc.boolean(),
      any: fc.oneof(number, text, fc.boolean(), fc.constant(null), fc.array(fc.oneof(number, text), { maxLength: 2 })),
      ns: fc.array(number, { maxLength: 3 }),
      ss: fc.array(text, { maxLength: 3 }),
      o: fc.record({ n: number }, { requiredKeys: [], noNullPrototype: true }),
    },
    { requiredKeys: ['any', 'ns', 'ss', 'o'], noNullPrototype: true },
  ),
});

/** Fills each `$type` of a template with an expression of that type. `$loop` is a macro's body, which has no macros. */
const comparisons = ['==', '!=', '<', '<=', '>', '>='];
const grammar = {
  int: {
    leaves: ['0', '1', '2', '(-5)', '9223372036854775807', 'offset', 'partition'],
    rules: [
      ...['+', '-', '*', '/', '%'].map((operator) => `($int ${operator} $int)`),
      ...['size($string)', 'size($numbers)', '$strings.size()', 'size(value.o)', 'int($double)', 'int($time)'],
      ...['int(string($int))', '($bool ? $int : $int)', '$string.indexOf("b")'],
      ...['FullYear', 'Month', 'Date', 'DayOfMonth', 'DayOfWeek', 'Hours', 'Minutes', 'Seconds', 'Milliseconds'].map(
        (part) => `$time.get${part}()`,
      ),
    ],
  },
  double: {
    leaves: ['0.5', '2.0', '(-1.0)', 'value.n', 'value.o.n', 'value["n"]'],
    rules: [...['+', '-', '*'].map((o) => `($double ${o} $double)`), '($double / 4.0)', 'double($int)', '$numbers[0]'],
  },
  string: {
    leaves: [...texts.map((each) => JSON.stringify(each)), 'key', 'topic', 'value.s', 'headers.h', 'headers["no"]'],
    rules: [
      ...['($string + $string)', 'string($int)', 'string($bool)', '($bool ? $string : $string)', '$strings[1]'],
      ...['lowerAscii()', 'upperAscii()', 'trim()', 'substring(1)', 'substring(0, 2)'].map((m) => `$string.${m}`),
      '$strings.join("-")',
    ],
  },
  time: {
    leaves: ['timestamp', 'timestamp("2030-01-31T12:00:00Z")'],
    rules: ['($time + duration("36h"))', '($time - duration("1.5s"))'],
  },
  numbers: {
    leaves: ['value.ns', 'dyn([1.0, 2.5])'],
    rules: ['dyn([$double])', '$numbers.filter(x, $loop)', 'dyn($numbers.map(x, x * 2.0))'],
  },
  strings: { leaves: ['value.ss', '["a", "12"]'], rules: ['[$string, $string]', '$string.split(",")'] },
  any: { leaves: ['value.any', 'value.n', 'value.s', 'value.missing', 'value.o', 'value.ns'], rules: [] },
  loop: { leaves: ['x > 0', 'x == value.any', 'x < value.n', 'x in [1, 2]'], rules: ['!($loop)', '($loop || $loop)'] },
  bool: {
    leaves: ['true', 'false', 'value.b', 'has(value.n)', 'has(value.o.n)', 'has(headers.h)', '("s" in value)'],
    rules: [
      ...['int', 'double', 'string', 'time'].flatMap((type) => comparisons.map((o) => `($${type} ${o} $${type})`)),
      ...comparisons.flatMap((o) => [`($any ${o} 2)`, `($any ${o} $string)`]),
      ...['($any == $any)', '($any == null)', '($any != true)', '(type($any) == string)', '($numbers == $numbers)'],
      ...['($bool && $bool)', '($bool || $bool)', '(!$bool)', '($bool ? $bool : $bool)'],
      ...['($string in $strings)', '($double in $numbers)', '($any in [1, 2])', '($any in ["a", 2.5, null])'],
      ...['(2 in value.ns)', '("a" in value.any)'],
      ...['contains', 'startsWith', 'endsWith'].map((method) => `$string.${method}($string)`),
      ...['$string.matches("^[a-z]+,?")', ...['all', 'exists', 'exists_one'].map((m) => `$numbers.${m}(x, $loop)`)],
    ],
  },
};

const expressions = fc.letrec((tie) =>
  Object.fromEntries(
    Object.entries(grammar).map(([type, { leaves, rules }]) => {
      const filled = rules.map((rule) =>
        fc
          .tuple(...[...rule.matchAll(/\$([a-z]+)/g)].map(([, name]) => tie(name)))
          .map((parts) => parts.reduce((filling, part) => filling.replace(/\$[a-z]+/, () => part), rule)),
      );
      const depth = { maxDepth: 4, depthIdentifier: 'expression' };
      return [type, fc.oneof(depth, fc.constantFrom(...leaves), ...filled)];
    }),
  ),
);

function toPlain(value) {
  if (isCelList(value)) return [...value].map(toPlain);
  if (isCelMap(value)) return Object.fromEntries([...value].map(([key, each]) => [key, toPlain(each)]));
  return typeof value === 'bigint' ? String(value) : value === 0 ? 0 : value;
}

const toMaps = (_, value) => (value?.constructor === Object ? new Map(Object.entries(value)) : value);

test('the subset agrees with @bufbuild/cel on results and on failures', async () => {
  const typed = ['bool', 'bool', 'int', 'double', 'string', 'numbers', 'strings'].map((type) =>
    expressions[type].map((expression) => ({ type, expression })),
  );
  const outcomes = { results: 0, failures: 0 };
  const property = fc.property(fc.oneof(...typed), records, ({ type, expression }, record) => {
    const { key, header, timestampMs } = record;
    const json = JSON.stringify(record.value);
    const variables = {
      key,
      topic: 'orders',
      partition: 2n,
      offset: 0n,
      value: JSON.parse(json, toMaps),
      headers: new Map([['h', header]]),
      timestamp: timestampFromMs(timestampMs),
    };
    const expected = run(expression, variables, { funcs: strings });
    const chunk = chunkOf([{ key, value: json, headers: [['h', header]], timestampMs }]);
    const { chunks, firstFailure } = runJob('scan', scanJob({ select: [expression] }, [chunk]), {
      monotonicMs: () => 0,
    });
    assert.equal(firstFailure !== '', isCelError(expected), `${firstFailure} / ${expected}`);
    outcomes[firstFailure === '' ? 'results' : 'failures']++;
    const [cell] = chunks[0].matches[0].content;
    if (firstFailure === '') assert.deepEqual(type === 'int' ? cell : JSON.parse(cell), toPlain(expected));
  });
  await fc.assert(property, { numRuns: 3_000 });
  assert.ok(outcomes.results > 1_000 && outcomes.failures > 100, JSON.stringify(outcomes));
});
