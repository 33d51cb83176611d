/**
 * Compression through a gateway and a broker. A batch is stored as its producer compressed it, served unchanged to a reader
 * that accepts the codec, and decompressed for one that does not.
 */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { zstdCompressSync } from 'node:zlib';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { createClient } from '@connectrpc/connect';
import { ConsumerService, FetchPartitionResponseSchema } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { AcknowledgmentLevel, type CompressionType, RecordBatchSchema } from '@fleetmq/gen/common/types';
import { createLaneTransport, type LaneTransport } from '@fleetmq/rpc';
import { seededRandom } from '@fleetmq/shared';
import { withInlineErrors } from '@fleetmq/shared/testing/inline-errors';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';

const codecs = { lz4: 1, zstd: 2, snappy: 3 } as const;
const values = Array.from({ length: 200 }, (_, i) => `the same words again and again, number ${i}`);
/** The decompression thread starts at a low priority, which can take longer than a fetch that does not wait allows. */
const maxWait = { seconds: 20n };

describe('codecs', () => {
  let fleet: TestFleet;
  let transport: LaneTransport;

  before(async () => {
    // The tests read the segments right after writing.
    fleet = await startTestFleet({ controllers: 1, brokers: 1, flags: { broker: ['--journal.write-bytes=0'] } });
    transport = createLaneTransport({ baseUrl: fleet.url });
  });

  after(async () => {
    await transport.close();
    await fleet[Symbol.asyncDispose]();
  });

  for (const [compression, id] of Object.entries(codecs) as [keyof typeof codecs, CompressionType][]) {
    test(`${compression}: stored and served unchanged, and decompressed for a reader without the codec`, async () => {
      const topic = `codec-${compression}`;
      const created = await fleet.client.admin.topics.create(topic, { partitions: 1, replicationFactor: 1 });
      {
        await using producer = fleet.client.producer({ compression });
        await producer.send(values.map((value) => ({ topic, value, partition: 0 })));
      }
      const consumer = createClient(ConsumerService, transport);
      const partitions = [{ topicPartition: { topic, partition: 0 }, fetchOffset: 0n }];

      const packed = (await consumer.fetch({ partitions, acceptedCodecs: [id] })).partitions[0];
      assert.equal(packed?.errorCode, ErrorCode.OK);
      assert.equal(packed.batches[0]?.compressionType, id);
      assert.equal(packed.batches[0].records.length, 0);

      const folder = join(fleet.processes.dataFolder, 'broker-1');
      const segment = readdirSync(folder, { recursive: true, encoding: 'utf8' }).find(
        (path) => path.includes(created.topicId) && path.endsWith('.log'),
      );
      assert.ok(segment, `a segment of topic ${created.topicId} below ${folder}`);
      const stored = fromBinary(FetchPartitionResponseSchema, readFileSync(join(folder, segment)));
      assert.deepEqual(packed.batches, stored.batches);

      const plain = (await consumer.fetch({ partitions, maxWait })).partitions[0];
      const inflated = plain?.batches.flatMap((batch) => batch.records) ?? [];
      assert.deepEqual(
        inflated.map((record) => new TextDecoder().decode(record.value)),
        values,
      );

      const read: string[] = [];
      for await (const record of fleet.client.consumer({ topic, from: 'earliest', until: 'end' })) {
        read.push(new TextDecoder().decode(record.valueBytes));
      }
      assert.deepEqual(read, values);
    });
  }

  test('the largest batch that is acknowledged fits the response to a reader without the codec', async () => {
    const topicPartition = { topic: 'x'.repeat(249), partition: 0 };
    await fleet.client.admin.topics.create(topicPartition.topic, { partitions: 1, replicationFactor: 1 });
    const produce = async (recordBytes) => {
      const value = new Uint8Array(recordBytes - 10);
      value.set(seededRandom(1).bytes(20_000));
      const records = toBinary(RecordBatchSchema, create(RecordBatchSchema, { records: [{ value }] }));
      const batch = { compressionType: codecs.zstd, compressedRecords: zstdCompressSync(records), recordCount: 1 };
      const request = { partitions: [{ topicPartition, batch }], acks: AcknowledgmentLevel.ACK_ALL };
      return (await createClient(ProducerService, withInlineErrors(transport)).produceBatch(request)).partitions[0]
        .errorCode;
    };
    assert.equal(await produce(4_128_769), ErrorCode.RECORD_TOO_LARGE);
    assert.equal(await produce(4_128_768), ErrorCode.OK);
    const { partitions } = await createClient(ConsumerService, transport).fetch({ partitions: [{ topicPartition }] });
    assert.equal(partitions[0].batches[0].records[0].value.length, 4_128_758);
  });
});
