import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient } from '@connectrpc/connect';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { DomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { connect, failsWith } from '../lane/testing/lane.ts';
import { connectionKey } from '../server/connection.ts';
import { startRpcServer } from '../server/rpc-server.ts';
import { typedRoutes } from './routes.ts';

const method = ConsumerService.method.commitOffsets;

for (const typedOnLane of [false, true]) {
  test(`a typed handler gets its context and returns its errors ${typedOnLane ? 'on' : 'off'} the lane`, async () => {
    const contexts = [];
    async function commitOffsets({ groupId }, context) {
      contexts.push(context);
      if (groupId === 'fail') throw new DomainError('STALE_EPOCH', 'join again');
      if (groupId === 'hold') await new Promise((resolve) => context.signal.addEventListener('abort', resolve));
      return { offsets: [{ topicPartition: { topic: groupId } }] };
    }
    const services = [typedRoutes({ ...ConsumerService, methods: [method] }, { commitOffsets })];
    await using server = await startRpcServer({ listen: { host: '127.0.0.1', port: 0 }, services, typedOnLane });
    await using transport = connect(server.address.url);
    const client = createClient(ConsumerService, transport);

    const { offsets } = await client.commitOffsets({ groupId: 'g' }, { headers: { key: 'value' }, timeoutMs: 20_000 });
    const [{ requestHeader, values, timeoutMs }] = contexts;
    assert.equal(offsets[0].topicPartition.topic, 'g');
    assert.deepEqual([requestHeader.get('key'), requestHeader.get('absent')], ['value', null]);
    assert.match(values.get(connectionKey).address, /^127\.0\.0\.1:/);
    assert.ok(timeoutMs() <= 20_000);

    await assert.rejects(client.commitOffsets({ groupId: 'fail' }), { code: 'STALE_EPOCH', message: 'join again' });
    await assert.rejects(client.commitOffsets({ version: { major: 99 } }), failsWith('UNSUPPORTED_VERSION'));
    const malformed = transport.rawUnary(method, Uint8Array.of(0x12, 9));
    await assert.rejects(malformed, failsWith(typedOnLane ? 'INVALID_REQUEST' : 'UNKNOWN_ERROR'));

    const abort = new AbortController();
    const held = client.commitOffsets({ groupId: 'hold' }, { signal: abort.signal });
    await waitFor('the handler', () => contexts.length === 3);
    assert.equal(server.lane.openCalls > 0, typedOnLane);
    abort.abort();
    await assert.rejects(held, failsWith('CANCELLED'));
    await waitFor('the abort', () => contexts[2].signal.aborted);
  });
}
