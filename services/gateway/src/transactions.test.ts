/** Tests that ListTransactions through a gateway merges the partial lists of all coordinators. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { ListTransactionsResponseSchema } from '@fleetmq/gen/client/producer';
import { transactionsTopic } from '@fleetmq/metadata';
import { startBench } from './testing/gateway-bench.ts';

test('listing transactions either covers every coordinator, including drained ones, or fails', async () => {
  await using bench = await startBench();
  const { cluster, producer } = bench;
  for (const [brokerId, broker] of cluster.brokers) {
    broker.onGroupCall = () => {
      const transactions = [{ transactionalId: `of broker ${brokerId}` }];
      return toBinary(ListTransactionsResponseSchema, create(ListTransactionsResponseSchema, { transactions }));
    };
  }
  cluster.createTopic(transactionsTopic, [1, 2, 1]);
  cluster.setState(2, 'draining');
  await bench.settled();
  const list = async () => (await producer.listTransactions({})).transactions.map((each) => each.transactionalId);
  assert.deepEqual(await list(), ['of broker 1', 'of broker 2']);
  cluster.announce({ topic: transactionsTopic, partition: 1 }, 0);
  await bench.settled();
  await assert.rejects(list(), { code: 'NOT_AVAILABLE', message: /__transactions-1 has no leader/ });
});
