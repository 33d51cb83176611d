import assert from 'node:assert/strict';
import { test } from 'node:test';
import { erasureSelectorOf } from './erasure-selector.ts';
import { keptOwnerOf, selectsOwner } from './job-keys.ts';

const bytes = (text) => new TextEncoder().encode(text);
const long = 'k'.repeat(900);
const now = 'all-with-subjects';

test("a result is selected only by what was kept of its owner, and is undecided where that could be another user's", () => {
  for (const [kept, key, subject, { subjects = [], keys = [], prefixes = [] }, expected] of [
    [now, 'a', 'zoë', { subjects: ['zoë'] }, true],
    [now, 'a', 'zoë', { subjects: ['zo'], keys: ['ab'] }, false],
    [now, 'zoë/1', undefined, { prefixes: ['zoë/'] }, true],
    [now, undefined, undefined, { subjects: ['ann'], keys: ['a'] }, false],
    [now, long, 'ann', { prefixes: ['kk'] }, true],
    [now, long, 'ann', { keys: [long.slice(0, 769)] }, undefined],
    [now, long, 'ann', { keys: ['k'] }, false],
    [now, 'a', long, { subjects: [long] }, undefined],
    ['all', 'a', 'ann', { subjects: ['ann'] }, undefined],
    ['all', 'a', 'ann', { subjects: ['ann'], keys: ['a'] }, true],
    ['all', 'a', 'ann', { keys: ['b'] }, false],
    ['none', 'a', 'ann', { keys: ['a'] }, undefined],
  ]) {
    const headers = subject === undefined ? [] : [{ key: 'fleetmq-subject', value: bytes(subject) }];
    const owner = keptOwnerOf({ key: key && bytes(key), headers }, kept) ?? {};
    const selector = erasureSelectorOf({ subjects, keys: keys.map(bytes), keyPrefixes: prefixes.map(bytes) });
    assert.equal(selectsOwner(selector, owner), expected, JSON.stringify({ owner, subjects, keys, prefixes }));
  }
});
