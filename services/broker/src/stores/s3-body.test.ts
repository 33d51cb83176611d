import assert from 'node:assert/strict';
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isTestedNode } from '@fleetmq/rpc';
import { seededRandom } from '@fleetmq/shared';
import { makeTestCertificate } from '@fleetmq/shared/runtime/testing';
import { testSeed } from '@fleetmq/shared/testing/seed';
import { readBody } from './s3-body.ts';

const object = seededRandom(testSeed).bytes(3_000_000);

for (const [scheme, { Agent, createServer, get }] of Object.entries({ http, https })) {
  test(`bodies arrive intact on reused ${scheme} connections, with or without a stated length`, async (t) => {
    const certificate = makeTestCertificate({ commonName: 'store' });
    const server = createServer(certificate, ({ url }, response) => {
      const [, framing, length] = url.split('/');
      response.writeHead(200, framing === 'sized' ? { 'content-length': length } : {});
      response.end(object.subarray(0, Number(length)));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close().closeAllConnections());
    const agent = new Agent({ keepAlive: true, maxSockets: 2, ca: certificate.cert });
    for (const isLate of [false, true]) {
      for (const framing of ['sized', 'chunked']) {
        const reads = [object.length, 2 ** 20, 0, 65_537, 1, 65_536].map(async (length) => {
          const url = `${scheme}://127.0.0.1:${server.address().port}/${framing}/${length}`;
          const [body] = await once(get(url, { agent }), 'response');
          if (isLate) await nextTurn();
          assert.equal(Buffer.compare(await readBody(body, isTestedNode), object.subarray(0, length)), 0, url);
        });
        await Promise.all(reads);
      }
    }
  });
}
