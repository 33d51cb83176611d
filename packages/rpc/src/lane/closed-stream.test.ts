import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { createContextKey } from '@connectrpc/connect';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { isTestedNode } from '../tested-node.ts';
import { connect, startLane, unaryMethod } from './testing/lane.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as (options: { readonly type: 'minor' | 'major' }) => void;

const skip = !isTestedNode && 'this Node takes the plain path';

test('what belonged to a call is gone with the next collections of the young generation', { skip }, async () => {
  const ballast = createContextKey<readonly number[]>([]);
  const [calls, ballastBytes] = [100, 100_000];
  await using server = await startLane({
    async unary(request, call) {
      call.values.set(ballast, new Array<number>(ballastBytes / 8).fill(1));
      return request;
    },
  });
  await using client = connect(server.url);
  await client.rawUnary(unaryMethod, Buffer.alloc(100));
  collect({ type: 'major' });
  for (let i = 0; i < calls; i++) await client.rawUnary(unaryMethod, Buffer.alloc(100));
  await waitFor('the server has closed its calls', () => server.lane.openCalls === 0);
  // An object that survives one collection may be promoted by the next.
  for (let i = 0; i < 3; i++) collect({ type: 'minor' });
  const before = process.memoryUsage().heapUsed;
  collect({ type: 'major' });
  const kept = before - process.memoryUsage().heapUsed;
  assert.ok(kept < (calls * ballastBytes) / 4, `${kept} bytes were left to a full collection`);
});
