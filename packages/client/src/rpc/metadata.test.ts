import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create, type DescMessage, type MessageInitShape } from '@bufbuild/protobuf';
import { GetBrokerListResponseSchema, MetadataService } from '@fleetmq/gen/client/metadata';
import { errorNumber } from '@fleetmq/shared';
import type { Channel, ChannelPool } from './channel.ts';
import { Metadata } from './metadata.ts';
import { ambientPorts } from './ports.ts';

/** Creates a pool whose servers all return this response. */
function answering<Schema extends DescMessage>(schema: Schema, answer: () => MessageInitShape<Schema>): ChannelPool {
  const channel = (address: string) => ({ address, unary: async () => create(schema, answer()) });
  return { channel: (address) => channel(address) as unknown as Channel, close: async () => undefined };
}

test('stops sending requests to a broker that has left the cluster', async () => {
  let ids = [1, 2, 3];
  const brokerOf = (id: number) => ({
    broker: { id: `${id}` },
    endpoints: [{ listener: 'client', host: `b${id}`, port: 7500 }],
  });
  const pool = answering(GetBrokerListResponseSchema, () => ({ brokers: ids.map(brokerOf) }));
  const entrance = { kind: 'brokers', urls: ['http://b1:7500'] } as const;
  const metadata = new Metadata({ entrance, pool, ports: ambientPorts, clientId: 'test', timeoutMs: 1000 });
  const asked = (): Set<string> => {
    const addresses = new Set<string>();
    for (let turn = 0; turn < 10; turn++, metadata.rotate()) addresses.add(metadata.anyChannel().address);
    return addresses;
  };
  await metadata.brokers();
  assert.deepEqual(asked(), new Set(['http://b1:7500', 'http://b2:7500', 'http://b3:7500']));
  ids = [1, 4];
  await metadata.brokers();
  assert.deepEqual(asked(), new Set(['http://b1:7500', 'http://b4:7500']));
});

test('a lookup finds a topic that the client has created while the request was in flight', async () => {
  const responses = [
    { metadataVersion: 1n, topics: [{ name: 't', errorCode: errorNumber('TOPIC_NOT_FOUND') }] },
    { metadataVersion: 2n, topics: [{ name: 't', topic: { topicId: 'new' } }] },
  ];
  const pool = answering(MetadataService.method.getTopicMetadata.output, () => responses.shift());
  const entrance = { kind: 'brokers', urls: ['http://b1:7500'] } as const;
  const metadata = new Metadata({ entrance, pool, ports: ambientPorts, clientId: 'test', timeoutMs: 60_000 });
  const earlier = metadata.refresh('t');
  assert.equal(responses.length, 1, 'the first request is in flight');
  metadata.noteTopic('t', 2n);
  assert.equal((await metadata.refresh('t')).topicId, 'new');
  await earlier;
});
