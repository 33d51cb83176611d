import assert from 'node:assert/strict';
import { promises as fs } from 'node:fs';
import { test } from 'node:test';
import { renameWhenClosed } from './rename.ts';

/** Fails one rename with each of `codes`, and lets the next succeed. */
function failRenames(t, platform, codes) {
  t.mock.property(process, 'platform', platform);
  return t.mock.method(fs, 'rename', async () => {
    if (codes.length > 0) throw Object.assign(new Error('refused'), { code: codes.shift() });
  }).mock;
}

test('on Windows, waits until the file is closed', async (t) => {
  const renames = failRenames(t, 'win32', ['EPERM', 'EACCES', 'EBUSY']);
  await renameWhenClosed('a', 'b', 60_000);
  assert.equal(renames.callCount(), 4);
});

for (const [platform, code, timeoutMs] of [
  ['win32', 'EPERM', 0],
  ['win32', 'ENOENT', 60_000],
  ['linux', 'EPERM', 60_000],
]) {
  test(`on ${platform}, reports ${code} with ${timeoutMs} ms left`, async (t) => {
    failRenames(t, platform, [code]);
    await assert.rejects(renameWhenClosed('a', 'b', timeoutMs), { code });
  });
}
