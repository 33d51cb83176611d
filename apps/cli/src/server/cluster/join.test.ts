import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { silentLogger } from '@fleetmq/shared';
import { joinCluster } from './join.ts';

describe('a join that fails between a loopback address and another', { concurrency: true }, () => {
  for (const [name, isLoopback, advice] of [
    ['the joiner', true, /node2 is a loopback address on this machine: use an IP address/],
    ['the inviting server', false, /the inviting server listens on a loopback address: use an IP address/],
  ]) {
    test(`ends with advice if the loopback address is that of ${name}`, async () => {
      using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-join-'));
      await using unwilling = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
      await once(unwilling, 'listening');
      const joinAddresses = [`127.0.0.1:${unwilling.address().port}`];
      const invitation = { clusterId: 'c', secret: new Uint8Array(32), ca: '', joinAddresses, isLoopback: !isLoopback };
      const joiner = { folder: directory.path, address: 'node2', port: 7600, isLoopback };
      const context = { logger: silentLogger, stopping: new AbortController().signal };
      await assert.rejects(joinCluster(invitation, joiner, context), { code: 'INVALID_CONFIG', message: advice });
    });
  }
});
