import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errorExcerptsOf, excerptsOf } from './excerpts.ts';

const mail = (tenant, to) =>
  JSON.stringify({ type: 'transactional-email', tenant, template: 'order-confirmation-v2', locale: 'en-GB', to });

test('short, equal and early differing texts stay as they are', () => {
  for (const texts of [['{"to":1}', '{"to":2}', ''], [mail('a', 'b'), mail('a', 'b')], []])
    assert.deepEqual(excerptsOf(texts), texts);
});

test('every place at which a text parts from another is shown, without what lies between', () => {
  assert.deepEqual(excerptsOf([mail('acme', 'ann'), mail('acme', 'bob'), mail('zeta', 'bob')]), [
    '…"tenant":"acme","tem…"to":"ann"}',
    '…"tenant":"acme","tem…"to":"bob"}',
    '…"tenant":"zeta","template":"order-confirmation-v2","locale":"en-GB","to":"bob"}',
  ]);
});

test('if the differences do not all fit, the last one is shown, unless that alone is ambiguous', () => {
  const order = (kind, id) => JSON.stringify({ kindOfMessage: kind, padding: 'x'.repeat(30), orderNumber: id });
  const [first, , third] = excerptsOf([order('a', 1001), order('a', 1002), order('b', 1002), order('b', 1003)]);
  assert.equal(first, '…"orderNumber":1001}');
  assert.equal(third, '{"kindOfMessage":"b","paddin…"orderNumber":1002}');
});

test('a difference far into a value is found, and no character is split', () => {
  const [first, second] = excerptsOf(['😀', '😁'].map((last) => `${'🙂'.repeat(3000)}${last}${'x'.repeat(900)}`));
  assert.match(first, /^…(🙂){8}😀x+…$/u);
  assert.match(second, /^…(🙂){8}😁x+…$/u);
});

test('an error loses its HTML, unless only the markup differs', () => {
  const page = (body) => `Error: <!DOCTYPE html>\n<html><head><style>p > a { margin: 0 }</style></head><body>${body}`;
  assert.deepEqual(errorExcerptsOf([page('<h1>502 Bad Gateway</h1>'), page('<p>Slow down<a hre'), 'a <b> c']), [
    'Error: 502 Bad Gateway',
    'Error: Slow down',
    'a <b> c',
  ]);
  assert.deepEqual(errorExcerptsOf([page('<p id="7">'), page('<p id="8">')]), [
    '<!DOCTYPE html>…id="7">',
    '<!DOCTYPE html>…id="8">',
  ]);
});
