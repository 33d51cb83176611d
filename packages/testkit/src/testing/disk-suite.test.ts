import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { openNodeDisk } from '@fleetmq/shared/node';
import { diskSuite } from './disk-suite.ts';

const folders: string[] = [];
after(async () => {
  for (const folder of folders) await rm(folder, { recursive: true, force: true });
});

diskSuite('the node:fs disk', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'fleetmq-disk-'));
  folders.push(folder);
  return openNodeDisk(folder);
});
