import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chunkOf, queryText, scanJob } from '../testing/jobs.ts';
import { runJob } from './run-job.ts';

const clock = { monotonicMs: () => 0 };

/** The JSON text of an expression's result for one record, or the failure. */
function evaluate(expression, record) {
  const { chunks, firstFailure } = runJob('scan', scanJob({ select: [expression] }, [chunkOf([record])]), clock);
  return firstFailure === '' ? chunks[0].matches[0].content[0] : firstFailure.replace('offset 0 of orders-2: ', '! ');
}

const order = {
  key: 'k-1',
  value: '{"n":7,"price":2.5,"name":"Zoë 😀 x","tags":["a","b"],"none":null}',
  headers: [
    ['trace', 'first'],
    ['constructor', 'c'],
    ['trace', 'last'],
  ],
  timestampMs: Date.parse('2030-01-31T23:30:00.250Z'),
};
const large = '{"id":9007199254740993,"low":-9007199254740993,"max":18446744073709551615,"n":2,"f":0.1234567890123456}';

const results = [
  ['[topic, partition, offset, key]', order, '["orders",2,0,"k-1"]'],
  ['timestamp', order, '"2030-01-31T23:30:00.250Z"'],
  ['timestamp.getHours("Europe/Berlin")', order, '0'],
  ['timestamp - timestamp("2030-01-31T23:30:01Z")', order, '"-0.75s"'],
  ['headers', order, '{"trace":"last","constructor":"c"}'],
  ['has(headers.missing)', order, 'false'],
  ['value', order, order.value],
  ['{"a": value.n, "t": type(value.n)}', order, '{"a":7,"t":"double"}'],
  ['[value.n + 1, 1 - value.n, value.n / 2, value.n % 2, value.price * 2, 7 / 2]', order, '[8,-6,3.5,1,5,3]'],
  ['value.n / 0', order, '"Infinity"'],
  ['[value.n == 7, value.n in [1, 7], value.none == null, value.name != null]', order, '[true,true,true,true]'],
  ['[has(value.toString), "toString" in value]', order, '[false,false]'],
  ['[value.name.upperAscii(), value.name.indexOf("x"), value.name.substring(4, 5)]', order, '["ZOë 😀 X",6,"😀"]'],
  ['value.name.matches("(?i)^ZOË")', order, 'true'],
  ['value.tags.map(t, t + "!").filter(t, t != "a!")', order, '["b!"]'],
  ['value.nmae', order, '! no such key: nmae'],
  ['int(value.name)', order, '! "Zoë 😀 x" is not an int'],
  ['value', large, large],
  ['[value.id == 9007199254740993, value.id == 9007199254740992]', large, '[true,false]'],
  ['[value.id > 9007199254740992, value.id in [9007199254740992]]', large, '[true,false]'],
  [
    '[value.id + 2, value.id + value.n, value.low * value.n]',
    large,
    '[9007199254740995,9007199254740995,-18014398509481986]',
  ],
  ['[value.max == 18446744073709551615u, value.max == 18446744073709551615]', large, '[true,true]'],
  [
    '[value.id / 2, value.id / 3, value.id / value.id, value.n / 4, int(value.id) / 2]',
    large,
    '[4503599627370496,3002399751580331,1,0.5,4503599627370496]',
  ],
  [
    '[value.a / value.b, value.a / 1000000000]',
    '{"a":15000000000500000000,"b":30000000001000000000}',
    '[0.5,15000000000.5]',
  ],
  [
    '[value.id / 1, value.id / 0, value.n / 0, value.id % 0, value.n % 0, value.id % 2]',
    large,
    '[9007199254740993,"Infinity","Infinity","NaN","NaN",1]',
  ],
  ['[[7].map(x, x / 2), [value.n].map(x, x / 2), int(value.n) / 2, size(value.tags) / 4]', order, '[[3],[3.5],3,0]'],
  [
    '[has(value.a[0].b), has(value.a[0].c), has(value["x y"].z), has({"k": 1}.k)]',
    '{"a":[{"b":null}],"x y":{"z":1}}',
    '[true,false,true,true]',
  ],
  [
    '[has(value["x y"]), has(value["y"]), has(value.a[0]), has(value.a[1]), has(value.a.length)]',
    '{"a":[1],"x y":1}',
    '[true,false,true,false,false]',
  ],
  ['value.map(x, has(x.a))', '[{"a":1},{},null,"a"]', '[true,false,false,false]'],
  ['has(value.missing.a)', order, '! no such key: missing'],
  [
    '[round(2.5), round(-2.5), round(1.005, 2), round(1250.0, -2), round(-15, -1), round(1e300, 20)]',
    order,
    '[3,-3,1.01,1300,-20,1e+300]',
  ],
  ['[round(value.f, 3), round(value.id), round(value.id, 2)]', large, '[0.123,9007199254740993,9007199254740993]'],
  ['timestamp(value)', '1741082400.25', '"2025-03-04T10:00:00.250Z"'],
  ['timestamp(value / 1000.0)', '1741082400123', '"2025-03-04T10:00:00.123Z"'],
  [
    'timestamp(value)',
    '1741082400123',
    '! 1741082400123 seconds is out of range: for milliseconds, write timestamp(x / 1000.0)',
  ],
  [
    'timestamp(text)',
    '2025-03-04T10:00:00.5',
    '! "2025-03-04T10:00:00.5" has no time zone: if it is UTC, write timestamp(x + "Z")',
  ],
  [
    'timestamp(text)',
    '2012-01-01',
    '! "2012-01-01" has no time of day: for midnight UTC, write timestamp(x + "T00:00:00Z")',
  ],
  ['timestamp(text + "T00:00:00Z")', '2012-01-01', '"2012-01-01T00:00:00.000Z"'],
  ['has(value.missing) && has(value.missing.a)', order, 'false'],
  ['value', '9007199254740993', '9007199254740993'],
  ['[value.constructor, value.a.b]', '{"constructor":"x","a":{"\\u0063onstructor":1,"b":2}}', '["x",2]'],
  ['value["__proto__"].a', '{"__proto__":{"a":1}}', '1'],
  ['[value, text, key]', 'plain', '[null,"plain",null]'],
  ['value.n', 'plain', '! no such key: n (the value is not JSON)'],
  ['[value, text, bytes]', { key: 'deleted' }, '[null,null,null]'],
  [
    '[bytes, bytes.at(0), size(bytes), bytes == b"\\xff\\x00"]',
    { value: Uint8Array.of(255, 0) },
    '["/wA=",255,2,true]',
  ],
  ['text.matches("^(a+)+$")', `${'a'.repeat(10_000)}!`, 'false'],
];
for (const [expression, record, expected] of results) {
  test(`${expression} is ${expected}`, () => assert.equal(evaluate(expression, record), expected));
}

test('timestamp() reads a text only if it names one instant', () => {
  const instants = {
    '2025-03-04T10:00:00.123456+00:00': '2025-03-04T10:00:00.123Z',
    '2025-03-04T23:00:00.999999999-05:30': '2025-03-05T04:30:00.999Z',
    '2024-02-29t10:00:00.5z': '2024-02-29T10:00:00.500Z',
    '0001-01-01 00:00:00Z': '0001-01-01T00:00:00.000Z',
    '2016-12-31T15:59:60-08:00': '2017-01-01T00:00:00.000Z',
    '2025-03-04T10:00:00+0100': '2025-03-04T09:00:00.000Z',
    'Tue, 04 Mar 2025 10:00:00 GMT': '2025-03-04T10:00:00.000Z',
  };
  for (const [text, time] of Object.entries(instants)) assert.equal(evaluate('timestamp(text)', text), `"${time}"`);
  for (const text of [
    'unknown - see ticket 7',
    '05.06.2024 08:00:00.000',
    '05/06/2024 08:00:00 AM',
    '2023-02-29T00:00:00Z',
    '2025-13-01T00:00:00Z',
    '2025-03-00T00:00:00Z',
    '2025-03-04T24:00:00Z',
    '2025-03-04T10:00:60Z',
    '2025-03-04T10:00:00+24:00',
    '0000-01-01T00:00:00Z',
  ]) {
    assert.match(evaluate('timestamp(text)', text), /is not a valid RFC 3339 time/, text);
  }
});

/** Each mistake is between « and ». */
const mistakes = [
  ['filter', '«valeu».n > 1', /unknown variable "valeu": the variables are value, text/],
  ['filter', 'value.city == «Berlin»', /text needs quotes/],
  ['filter', 'value.n «=» 1', /use == to compare/],
  ['filter', 'value.n > 1 «AND» value.n < 3', /use && for AND/],
  ['filter', 'text «like» "%a%"', /use contains/],
  ['filter', 'value.n «is» not null', /use == null/],
  ['filter', 'value.n «between» 1 and 3', /unexpected "between"/],
  ['filter', 'value.unit «price» > 1 && value.n > 1', /write value\["unit price"\]$/],
  ['select', 'sum(value.order.unit-«price»)', /write value\.order\["unit-price"\]$/],
  ['select', 'value.«"unit price"»', /write value\["unit price"\]$/],
  ['select', 'count(distinct «key»)', /use count_distinct\(x\)/],
  ['filter', 'has(«value»)', /takes a field/],
  ['select', '«percentile(value.n, 95)»', /a number from 0 to 1/],
  ['select', '«round(avg(value.n), offset)»', /whole number of decimal places/],
  ['select', '«*»', /use value for the whole value/],
  ['filter', 'value.n > «»', /unexpected/],
  ['filter', '«offset + 1»', /must be true or false/],
  ['filter', '«topic > 1»', /no such overload: string > int/],
  ['filter', 'key == «42»', /key is a string/],
  ['filter', 'text.«startswith»("a")', /unknown method "startswith"/],
  ['filter', '«bytes»(text) == bytes', /unknown function "bytes"/],
  ['filter', 'cel.«bind»(a, text + text, a + a) == ""', /unknown method "bind"/],
  ['filter', 'value.a.all(x, value.a.«all»(y, x == y))', /cannot be nested/],
  ['filter', 'value.a.all(«key», key > 1)', /already a variable/],
  ['filter', 'value.a.all(x, x > 1) && «x» > 1', /unknown variable "x"/],
  ['filter', 'text.matches(«key»)', /must be a string literal/],
  ['filter', 'text.matches(«"(a"»)', /missing closing \)/],
  ['filter', `text.matches(«"${'[a-z]{1000}'.repeat(11)}"»)`, /too complex/],
  ['filter', '«topic.matches("a", 1)»', /'string\.matches\(string, int\)'/],
  ['filter', 'timestamp > «timestamp("2030-01-01")»', /T00:00:00Z/],
  ['filter', '«sum»(value.n) > 1', /whole entry of select/],
  ['select', 'sum((1 + «vlaue».n) * 2) as total', /unknown variable "vlaue"/],
  ['select', '«sum(1, 2)»', /takes one argument/],
  ['select', '«sum»(value.n) / 2', /whole entry of select/],
  ['select', '{«1»: 2}', /must be a string literal/],
  ['group_by', '«count»()', /whole entry of select/],
];
for (const [field, marked, reason] of mistakes) {
  test(`${field} ${marked.slice(0, 60)} is refused`, () => {
    const text = marked.replace(/[«»]/g, '');
    const query = { filter: { filter: text }, select: { select: [text] }, group_by: { groupBy: [text] } }[field];
    assert.throws(
      () => runJob('plan', queryText(query), clock),
      ({ code, position }) => {
        assert.match(position.reason, reason);
        const { start, end } = position;
        assert.equal(`${text.slice(0, start)}«${text.slice(start, end)}»${text.slice(end)}`, marked);
        assert.deepEqual([code, position.field], ['INVALID_REQUEST', field]);
        return true;
      },
    );
  });
}

test('the message has a marker under the mistake, and no control characters', () => {
  const filter = `${'true && '.repeat(50)}"\u001b[2J" != key &&\n  vlaue.n > 1`;
  assert.throws(
    () => runJob('plan', queryText({ filter }), clock),
    ({ message }) => {
      const [, line, marker, ...rest] = message.split('\n');
      assert.deepEqual([marker.trim(), marker.indexOf('^'), rest], ['^^^^^', line.indexOf('vlaue'), []]);
      return !message.includes('\u001b');
    },
  );
});

test('oversized expressions and lists are refused', () => {
  const plan = (query) => () => runJob('plan', queryText(query), clock);
  assert.throws(plan({ filter: `"${'x'.repeat(5_000)}" == key` }), /5009 characters, but the limit is 4096/);
  assert.throws(plan({ filter: `${'('.repeat(500)}true${')'.repeat(500)}` }), /maxDepth/);
  assert.throws(plan({ filter: `${'1+'.repeat(1_000)}1 > 0` }), /maxAstNodes/);
  assert.throws(plan({ select: Array(65).fill('key') }), /select has 65 entries, but the limit is 64/);
});

test('an aggregate query has the window, the other keys and then the selected columns', () => {
  const names = (query) => runJob('plan', queryText(query), clock).columns.map((c) => c.name + (c.isKey ? '*' : ''));
  assert.deepEqual(names({ select: ['key', 'value.n + 1 AS next', 'text as "raw text"'] }), [
    'key',
    'next',
    'raw text',
  ]);
  assert.deepEqual(names({ groupBy: ['key'], windowMs: 1 }), ['window*', 'key*', 'count()']);
  assert.deepEqual(names({ select: ['count(*)', 'a', 'key'], groupBy: ['topic', 'value.a as a', 'key as k'] }), [
    'topic*',
    'count(*)',
    'a*',
    'k*',
  ]);
  assert.throws(() => names({ select: ['key', 'count()'] }), /must be an aggregate function or appear in group_by/);
  assert.throws(() => names({ select: ['key', 'text as key'] }), /two columns are named "key"/);
});
