import assert from 'node:assert/strict';
import { test } from 'node:test';
import { erasureSelectorOf } from './erasure-selector.ts';
import { keptOwnerOf, selectsOwner } from './job-keys.ts';

const bytes = (text) => new TextEncoder().encode(text);
const long = 'k'.repeat(900);

test("a result is selected only by what was kept of its owner, and is undecided where that could be another user's", () => {
  for (const [kept, key, subject, { subjects = [], keys = [], prefixes = [] }, expected] of [
    ['all', 'a', 'zoë', { subjects: ['zoë'] }, true],
    ['all', 'a', 'zoë', { subjects: ['zo'], keys: ['ab'] }, false],
    ['all', 'zoë/1', undefined, { prefixes: ['zoë/'] }, true],
    ['all', undefined, undefined, { subjects: ['ann'], keys: ['a'] }, false],
    ['all', long, 'ann', { prefixes: ['kk'] }, true],
    ['all', long, 'ann', { keys: [long.slice(0, 769)] }, undefined],
    ['all', long, 'ann', { keys: ['k'] }, false],
    ['all', 'a', long, { subjects: [long] }, undefined],
    ['of-end-users', 'a', 'ann', { subjects: ['ann'] }, undefined],
    ['of-end-users', 'a', 'ann', { subjects: ['ann'], keys: ['a'] }, true],
    ['of-end-users', 'a', 'ann', { keys: ['b'] }, false],
    ['none', 'a', 'ann', { keys: ['a'] }, undefined],
  ]) {
    const headers = subject === undefined ? [] : [{ key: 'fleetmq-subject', value: bytes(subject) }];
    const owner = keptOwnerOf({ key: key && bytes(key), headers }, kept) ?? {};
    const selector = erasureSelectorOf({ subjects, keys: keys.map(bytes), keyPrefixes: prefixes.map(bytes) });
    assert.equal(selectsOwner(selector, owner), expected, JSON.stringify({ owner, subjects, keys, prefixes }));
  }
});
