/**
 * Clients generated from proto/baseline/design.binpb produce and fetch, through the gateway and directly at a broker:
 * @grpc/grpc-js, grpcio (Python), grpc-go, and `buf curl` over all three protocols. Their metadata calls succeed, but that
 * image has no fields with which to read the responses.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { connect } from '@fleetmq/client/node';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { exerciseGrpcJs } from './grpc-js-client.ts';
import { buf, designImage, goClient, needsGo, needsPython, type Program, pythonClient } from './toolchains.ts';

const execute = promisify(execFile);

interface Outcome {
  readonly offset: number;
  readonly leader: string;
  readonly fetched: readonly string[];
}

function assertOutcome(outcome: Outcome | undefined, name: string): void {
  assert.ok(outcome, `${name} was exercised`);
  assert.deepEqual(outcome.fetched, [`${name}-0`, `${name}-1`, `${name}-2`]);
  assert.match(outcome.leader, /^[1-3]$/);
}

describe('clients generated from the oldest baseline', () => {
  let fleet: TestFleet;
  let addresses: string[];

  before(async () => {
    fleet = await startTestFleet({ controllers: 1, brokers: 3 });
    addresses = [new URL(fleet.url).host, ...fleet.brokers];
    await using admin = await connect({ url: fleet.url });
    for (const name of ['grpc-js', 'python', 'go', 'curl', 'stream']) {
      await admin.admin.topics.create(name, { partitions: 1, replicationFactor: 3 });
    }
  });

  after(() => fleet[Symbol.asyncDispose]());

  async function runProgram(program: Program, topic: string): Promise<Record<string, Outcome>> {
    const { stdout } = await execute(program.command, [...program.args, topic, ...addresses], {
      env: { ...process.env, ...program.env },
      timeout: 120_000,
    });
    return JSON.parse(stdout) as Record<string, Outcome>;
  }

  test('@grpc/grpc-js', async () => {
    const [gateway = '', ...brokers] = addresses;
    assertOutcome(await exerciseGrpcJs('gateway', [gateway], 'grpc-js'), 'gateway');
    assertOutcome(await exerciseGrpcJs('broker', brokers, 'grpc-js'), 'broker');
  });

  test('grpcio in Python', needsPython, async () => {
    const outcomes = await runProgram(pythonClient(), 'python');
    assertOutcome(outcomes['gateway'], 'gateway');
    assertOutcome(outcomes['broker'], 'broker');
  });

  test('grpc-go', needsGo, async () => {
    const outcomes = await runProgram(goClient(), 'go');
    assertOutcome(outcomes['gateway'], 'gateway');
    assertOutcome(outcomes['broker'], 'broker');
  });

  async function bufCurl(protocol: string, method: string, message: unknown, schema = designImage) {
    const url = `${fleet.url}/rustmq.client.${method}`;
    const transport = ['--protocol', protocol, '--http2-prior-knowledge', '--schema', schema];
    const { stdout } = await execute(buf, ['curl', ...transport, '-d', JSON.stringify(message), url], {
      timeout: 120_000,
    });
    return JSON.parse(stdout);
  }

  test('ProduceStream works, and an empty value is stored as a tombstone', async () => {
    const topicPartition = { topic: 'stream' };
    const records = [
      { key: 'YQ==', value: 'dg==' },
      { key: 'Yg==', value: '' },
    ];
    await bufCurl('grpc', 'ProducerService/ProduceStream', { topicPartition, records, acks: 'ACK_ALL' });
    // A later image distinguishes an empty value from an absent one.
    const laterImage = designImage.replace('design.binpb', '0.9.0.binpb');
    const fetched = await bufCurl('grpc', 'ConsumerService/Fetch', { partitions: [{ topicPartition }] }, laterImage);
    assert.deepEqual(fetched.partitions[0].batches[0].records, [{ key: 'YQ==', value: 'dg==' }, { key: 'Yg==' }]);
  });

  for (const protocol of ['connect', 'grpc', 'grpcweb']) {
    test(`buf curl over ${protocol}`, async () => {
      const call = (method: string, message: unknown) => bufCurl(protocol, method, message);
      const place = { topic: 'curl', partition: 0 };
      const value = Buffer.from(`over ${protocol}`).toString('base64');
      const produced = await call('ProducerService/Produce', {
        topicPartition: place,
        records: [{ value }],
        acks: 'ACK_ALL',
      });
      assert.equal(produced['errorCode'] ?? 'OK', 'OK');
      const fetchOffset = produced['offset'] ?? '0';
      const fetched = JSON.stringify(
        await call('ConsumerService/Fetch', { maxBytes: 65536, partitions: [{ topicPartition: place, fetchOffset }] }),
      );
      assert.ok(fetched.includes(value), fetched);
      await call('MetadataService/ListTopics', {});
    });
  }
});
