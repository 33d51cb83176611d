import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger } from '@fleetmq/shared';
import { checkOpenFiles, openFilesWatch } from './open-files.ts';

test('an open file limit below the possible need is logged once, with both numbers', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'fleetmq-open-files-'));
  t.after(() => rm(folder, { recursive: true }));
  const file = join(folder, 'limits');
  const said: unknown[] = [];
  const logger = { ...silentLogger, warn: (fields: unknown) => said.push(fields) };
  for (const allowed of ['119', '120', 'unlimited']) {
    const lines = ['Limit                     Soft Limit           Hard Limit           Units     '];
    lines.push(`Max open files            ${allowed.padEnd(20)} 1048576              files     `, '');
    await writeFile(file, lines.join('\n'));
    await checkOpenFiles(120, logger, file);
  }
  await checkOpenFiles(120, logger, join(folder, 'absent'));
  assert.deepEqual(said, [{ allowed: 119, needed: 120 }]);

  // A limit that is ample for most services is logged only at info level.
  await writeFile(file, 'Max open files            20000                20000                files');
  await checkOpenFiles(22_000, { ...logger, info: () => said.push('info') }, file);
  assert.deepEqual(said.slice(1), ['info']);
});

test('warns once for each rise above 80% of the limit, even if no descriptor is left for counting', async () => {
  const warned = [];
  const counts = [80, 81, 95, 10, undefined];
  const check = openFilesWatch(
    { ...silentLogger, warn: ({ open }) => warned.push(open) },
    async () => counts.shift() ?? Promise.reject(new Error('EMFILE')),
    async () => (counts[0] === undefined ? undefined : 100),
  );
  while (counts.length > 0) await check();
  assert.deepEqual(warned, [81, 100]);
});
