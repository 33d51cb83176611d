/**
 * The program that runs one member of the group under test: `node member.ts PLAN`, where PLAN is a MemberPlan as JSON.
 * It reads whatever has arrived and logs its events. In transactional mode, it also copies each record to the output,
 * with one transaction for the records that arrived together. It shuts down cleanly on SIGTERM, and when its stdin
 * closes, which means that its parent has exited.
 */
import { type Client, type ConsumedBatch, codec, type GroupConsumer } from '@fleetmq/client';
import { connect } from '@fleetmq/client/node';
import { type ErrorName, isDomainError } from '@fleetmq/shared';
import { Diary, machineMs } from './diary.ts';
import { group, inputTopic, outputTopic } from './names.ts';

export interface MemberPlan {
  readonly entrance: { readonly url: string } | { readonly brokers: readonly string[] };
  /** Used as both the client ID and the transactional ID. */
  readonly name: string;
  readonly diary: string;
  /** If false, the member only reads. */
  readonly isTransactional: boolean;
  readonly transactionTimeoutMs: number;
}

type Poll = readonly ConsumedBatch<Uint8Array, string>[];

/** Records that arrive in between join the next transaction, whose cost barely depends on its size. */
const transactionEveryMs = 300;
/** After these errors, the transaction's records are redelivered. */
const passing: ReadonlySet<ErrorName> = new Set(['STALE_EPOCH', 'TRANSACTION_ABORTED']);

async function run(plan: MemberPlan, signal: AbortSignal): Promise<void> {
  const diary = new Diary(plan.diary);
  await using client = await connect({ ...plan.entrance, clientId: plan.name });
  const consumer = client.consumer({
    group,
    topic: inputTopic,
    from: 'earliest',
    value: codec.string,
    signal,
    ...(plan.isTransactional && { commit: 'manual' }),
  });
  keepDiary(consumer, diary);
  const handle = plan.isTransactional ? transformer(client, consumer, plan) : undefined;
  for await (const poll of consumer.polls()) {
    const atMs = machineMs();
    for (const { partition, records, nextOffset: end } of poll) {
      diary.write({ what: 'read', atMs, partition, first: records[0]?.offset ?? end, end });
    }
    await handle?.(poll);
  }
}

function keepDiary(consumer: GroupConsumer<Uint8Array, string>, diary: Diary): void {
  const note = (what: 'taken' | 'given-up' | 'lost', refs: readonly { readonly partition: number }[]): void => {
    if (refs.length > 0) diary.write({ what, atMs: machineMs(), partitions: refs.map(({ partition }) => partition) });
  };
  consumer.on('rebalance', ({ assigned, revoked }) => {
    note('given-up', revoked);
    note('taken', assigned);
  });
  consumer.on('stale', ({ lost }) => note('lost', lost));
}

function transformer(
  client: Client,
  consumer: GroupConsumer<Uint8Array, string>,
  { name: transactionalId, transactionTimeoutMs }: MemberPlan,
): (poll: Poll) => Promise<void> {
  const producer = client.transactionalProducer({ transactionalId, transactionTimeoutMs });
  return async (poll) => {
    const fromMs = machineMs();
    try {
      await producer.transaction(
        async (transaction) => {
          for (const { partition, records } of poll) {
            for (const { value } of records) void transaction.send(outputTopic, value, { key: String(partition) });
          }
        },
        { consumer },
      );
    } catch (error) {
      if (!isDomainError(error) || !passing.has(error.code)) throw error;
    }
    const restMs = transactionEveryMs - (machineMs() - fromMs);
    if (restMs > 0) await new Promise((resolve) => setTimeout(resolve, restMs));
  };
}

const stop = new AbortController();
process.once('SIGTERM', () => stop.abort());
process.stdin.resume().once('end', () => process.exit(1));
try {
  await run(JSON.parse(process.argv[2] as string) as MemberPlan, stop.signal);
} catch (error) {
  if (!stop.signal.aborted) throw error;
}
process.exit();
