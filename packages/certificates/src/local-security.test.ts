import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { prepareLocalSecurity } from './local-security.ts';

test('a restart keeps the CA and the password, and covers added nodes', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'fleetmq-local-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const first = await prepareLocalSecurity(folder, { controllers: 1, brokers: 1 });
  const second = await prepareLocalSecurity(folder, { controllers: 1, brokers: 2 });
  assert.deepEqual([second.ca, second.password], [first.ca, first.password]);
  assert.equal(statSync(second.passwordFile).mode & 0o777, 0o600);
  const added = new X509Certificate(readFileSync(second.filesOf({ role: 'broker', id: 2 }).certFile));
  assert.ok(added.verify(new X509Certificate(first.ca).publicKey));
});
