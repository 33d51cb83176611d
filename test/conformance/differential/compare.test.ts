import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readPage } from '../../docs/testing/markdown.ts';
import { accepted, ruleFor } from './accepted.ts';
import { compare } from './compare.ts';

function unlisted(kafka, fleetmq, name = 'history', api = 'Fetch') {
  const transcript = (response) => ({ cases: new Map([[name, [{ api, response }]]]), aliases: new Map() });
  return [...compare(transcript(kafka), transcript(fleetmq))]
    .filter((difference) => ruleFor(difference) === undefined)
    .map(({ path, kafka, fleetmq }) => `${path}: ${kafka}, ${fleetmq}`);
}

const records = [0, 1].map((offset) => ({ offset, value: Buffer.from('a') }));
const [first, second] = [0, 1].map((partitionIndex) => ({ partitionIndex, errorCode: 0, records }));

test('the rules and the rows of the table agree', () => {
  const rows = readPage('docs/reference/kafka-differences.md').match(/^\|.*/gm).slice(2);
  const titles = rows.map((row) => row.match(/^\| \*\*(.+?)\.\*\* [^|]+ \| [^|]+ \| [^|]+ \|$/)?.[1] ?? row);
  assert.deepEqual(titles, Object.keys(accepted));
});

test('the order of entries and the text of errors do not count', () => {
  assert.deepEqual(unlisted([first, second], [second, { ...first, errorMessage: '' }]), []);
});

test('a planted error, missing entry or changed record is found', () => {
  const planted = (fields) => unlisted([first], [{ ...first, ...fields }]);
  assert.deepEqual(planted({ errorCode: 1 }), ['[0]: NONE, OFFSET_OUT_OF_RANGE']);
  assert.deepEqual(unlisted([first, second], [first]), ['[1]: NONE, absent']);
  assert.deepEqual(planted({ records: [...records, records[1]] }), ['[0].records[2]: absent, NONE']);
  assert.equal(planted({ records: records.toReversed() }).length, 2);
  assert.equal(planted({ records: [records[0], { offset: 1, value: Buffer.from('b') }] }).length, 1);
});

test('a rule accepts only its own case, API and codes', () => {
  const count = (errorCode, name, api) => unlisted({ errorCode: 0 }, { errorCode }, name, api).length;
  const name = 'boundaries/over 100,000 headers';
  assert.equal(count(87, name, 'Produce'), 0);
  assert.deepEqual([count(2, name, 'Produce'), count(87, name, 'Fetch'), count(87, 'history', 'Produce')], [1, 1, 1]);
});

test('a case that throws against both servers fails', () => {
  assert.equal(unlisted('timeout', 'timeout', 'history', 'failure').length, 1);
});
