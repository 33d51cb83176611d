import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { startRpcServer } from './rpc-server.ts';

const crowd = 700;
const somaxconn = '/proc/sys/net/core/somaxconn';
const fits = existsSync(somaxconn) && Number(readFileSync(somaxconn, 'utf8')) >= crowd;
const needsRoom = { skip: !fits && `needs Linux with a net.core.somaxconn of ${crowd}` };

test(
  'the kernel holds as many connections as the listener allows while the event loop is busy',
  needsRoom,
  async () => {
    await using server = await startRpcServer({
      listen: { host: '127.3.1.1', port: 0 },
      otherHosts: ['127.3.1.2'],
      services: [],
      limits: { connectionsMax: crowd },
    });
    for (const host of ['127.3.1.1', '127.3.1.2']) {
      const connect = `net.connect(${server.address.port}, '${host}', () => ++connected === ${crowd} && process.exit())`;
      const program = `let connected = 0; for (let index = 0; index < ${crowd}; index++) ${connect};`;
      // This process accepts nothing until the child has exited.
      assert.equal(spawnSync(process.execPath, ['-e', program], { timeout: 60_000 }).status, 0, host);
    }
  },
);
