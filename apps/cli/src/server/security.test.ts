import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { silentLogger } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { securityOf } from './security.ts';

test('certificates are renewed when the clock jumps in either direction', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'fleetmq-renewal-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const security = { mode: 'secured', tls: { hosts: [] }, bootstrap: { user: 'admin' } };
  const config = { data: { folder }, listen: { client: { host: '127.0.0.1' }, kafka: {} }, security };
  let nowMs = Date.now();
  t.mock.method(Date, 'now', () => nowMs);
  const intervals = t.mock.method(globalThis, 'setInterval', () => undefined);
  await using opened = new AsyncDisposableStack();
  const { filesOf } = await securityOf(config as never, silentLogger, opened);
  const [check] = intervals.mock.calls[0].arguments;
  const isValid = (role) => {
    const { validFromDate, validToDate } = new X509Certificate(
      readFileSync(filesOf({ role, id: role === 'gateway' ? undefined : 1 }).certFile),
    );
    return validFromDate.getTime() <= nowMs && nowMs < validToDate.getTime();
  };
  for (const days of [400, -402]) {
    nowMs += days * 86_400_000;
    assert.equal(isValid('gateway'), false);
    check();
    await waitFor('new certificates', () => ['controller', 'broker', 'gateway'].every(isValid));
  }
});

test('a lost CA is not replaced while the server runs, and a start that replaces it warns', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'fleetmq-renewal-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const security = { mode: 'secured', tls: { hosts: [] }, bootstrap: { user: 'admin' } };
  const config = { data: { folder }, listen: { client: { host: '127.0.0.1' }, kafka: {} }, security };
  const logged = [];
  const log = ({ error }, message) => logged.push(error?.message ?? message);
  const logger = { ...silentLogger, warn: log, error: log };
  const intervals = t.mock.method(globalThis, 'setInterval', () => undefined);
  await using opened = new AsyncDisposableStack();
  const { caFile } = await securityOf(config as never, logger, opened);
  mkdirSync(join(folder, 'controller-1'));
  await securityOf(config as never, logger, opened);
  assert.deepEqual(logged, []);

  rmSync(join(folder, 'security'), { recursive: true });
  const laterMs = Date.now() + 8 * 86_400_000;
  t.mock.method(Date, 'now', () => laterMs);
  intervals.mock.calls[0].arguments[0]();
  await waitFor('the renewal to fail', () => logged.length > 0);
  assert.deepEqual([logged, existsSync(caFile)], [[`${caFile} is missing: put the CA's files back`], false]);
  await securityOf(config as never, logger, opened);
  assert.match(logged[1], /creating a new CA.*security.bootstrap.reset/);
});
