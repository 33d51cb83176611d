/** CallService.StreamCalls needs no credentials, so each call on it must be authenticated and authorized. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { CallService, StreamCallsRequestSchema, StreamCallsResponseSchema } from '@fleetmq/gen/client/calls';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { methodPath } from '@fleetmq/rpc';
import { encodeSubject } from '@fleetmq/security';
import { errorName } from '@fleetmq/shared';
import { clientListeners, partitionOf, startAccessCluster } from './testing/access-cluster.ts';

const cluster = await startAccessCluster();
after(() => cluster[Symbol.asyncDispose]());
await cluster.createTopics('orders');

const topicPartition = partitionOf('orders');
const commit = [ConsumerService.method.commitOffsets, { groupId: 'g', offsets: [{ topicPartition, offset: 0n }] }];
const batch = { records: [{ value: Buffer.from('x') }], recordCount: 1 };
const produce = [ProducerService.method.produceBatch, { acks: 2, partitions: [{ topicPartition, batch }] }];
const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
const asAdmin = { 'fleetmq-caller': encodeSubject({ principal: 'User:admin', groups: [], host: '127.0.0.1' }) };

/** Opens a stream. The result makes one call on it, and returns the code of the call or of its only entry. */
async function openStream({ transport }) {
  const stream = transport.rawBidi(CallService.method.streamCalls);
  await stream.responses.next();
  return async ([method, request], headers = {}) => {
    const message = toBinary(method.input, create(method.input, request));
    const call = create(StreamCallsRequestSchema, { id: 1n, method: methodPath(method), headers, message });
    stream.send(toBinary(StreamCallsRequestSchema, call));
    const response = fromBinary(StreamCallsResponseSchema, (await stream.responses.next()).value);
    if (response.error !== undefined) return errorName(response.error.code);
    const [{ errorCode }] = Object.values(fromBinary(method.output, response.message)).find(Array.isArray);
    return errorCode === 0 ? 'OK' : errorName(errorCode);
  };
}

for (const listener of clientListeners) {
  test(`each call on a stream to the ${listener} needs its own token and ACLs`, async () => {
    const grants = ['READ group g', 'READ topic orders', 'WRITE topic orders'];
    const [user, nobody] = [await cluster.user(listener, ...grants), await cluster.user(`nobody-${listener}`)];
    const call = await openStream(cluster.dial(listener));
    const both = async (headers) => [await call(commit, headers), await call(produce, headers)].join();
    assert.equal(await both(bearer(user.token)), 'OK,OK');
    for (const headers of [{}, bearer('wrong'), asAdmin]) {
      assert.equal(await both(headers), 'UNAUTHENTICATED,UNAUTHENTICATED');
    }
    assert.equal(await both({ ...bearer(nobody.token), ...asAdmin }), 'UNAUTHORIZED,UNAUTHORIZED');
    await cluster.revoke(user.name, 'WRITE topic orders');
    assert.equal(await both(bearer(user.token)), 'OK,UNAUTHORIZED');
    await user[listener].auth.logout({});
    assert.equal(await both(bearer(user.token)), 'UNAUTHENTICATED,UNAUTHENTICATED');
  });
}

test('on the internal listener, only a gateway can name the caller of a streamed call', async () => {
  for (const [identity, code] of [
    [{ node: { role: 'gateway' } }, 'OK'],
    [{ node: { role: 'controller' } }, 'UNAUTHORIZED'],
    [{ client: 'mallory' }, 'UNAUTHORIZED'],
  ]) {
    const certificate = await cluster.fleet.security.issue(identity);
    const call = await openStream(cluster.dial('broker-internal', { certificate }));
    assert.equal(await call(produce, asAdmin), code);
  }
});
