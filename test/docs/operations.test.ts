/** The configuration files in the manual are valid. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { readPage, root } from './testing/markdown.ts';

const roles = ['controller', 'broker', 'gateway'];

test('the configuration files of Deployment are valid for the commands of the systemd units', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'fleetmq-docs-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const page = readPage('docs/operating/deployment.md');
  const files = [...page.matchAll(/```yaml\n# \/etc\/fleetmq\/(\w+)\.yaml\n(.*?)```/gs)];
  assert.deepEqual(files.map(([, role]) => role).sort(), [...roles, 'server'].sort());
  for (const [, role, text] of files) {
    const file = join(folder, `${role}.yaml`);
    writeFileSync(file, text as string);
    const unit = readPage(`deploy/systemd/${role === 'server' ? 'fleetmq' : 'fleetmq@'}.service`);
    const [, command] = /^ExecStart=\/usr\/bin\/env fleetmq (.*)$/m.exec(unit);
    const args = command.replaceAll('%i', role).replace('/etc/fleetmq', folder).split(' ');
    await promisify(execFile)(process.execPath, [join(root, 'apps/cli/src/main.ts'), ...args, '--print-config']);
  }
});
