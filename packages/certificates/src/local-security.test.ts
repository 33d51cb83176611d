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

test('the CA survives a clock that is set back, and an expired one names a remedy that works', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'fleetmq-local-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const prepareIn = (year) => {
    t.mock.timers.setTime(Date.UTC(year, 0));
    return prepareLocalSecurity(folder, { controllers: 1, brokers: 1 });
  };
  t.mock.timers.enable({ apis: ['Date'] });
  const first = await prepareIn(2030);
  assert.equal((await prepareIn(2026)).ca, first.ca);
  await assert.rejects(prepareIn(2045), { code: 'INVALID_CONFIG', message: /delete ca\.crt and ca\.key/ });
  for (const name of ['ca.crt', 'ca.key']) rmSync(join(folder, 'security', name));
  assert.equal((await prepareIn(2045)).password, first.password);
});
