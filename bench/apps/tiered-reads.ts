/** Measures reads of records that are only in the store: their rate, their effect on sends, and the broker's memory. */
import { connect } from '@fleetmq/client/node';
import type { ServiceProcess } from '@fleetmq/shared/runtime/fleet';
import type { DriverSpec } from '../client/driver.ts';
import type { ThroughputJob } from '../client/throughput.ts';
import { ClientProcess } from '../client-process.ts';
import { forgetPeak, peakMb } from '../processes.ts';
import type { Row } from '../results.ts';
import { storeRequests, type TieredTarget } from '../targets/tiered-fleet.ts';
import { plainWorkload, valuesOf } from '../workload.ts';
import { type AppCase, type AppContext, appWorkload } from './app-case.ts';
import { rateOf, readBatches } from './keyed-records.ts';

const recordsPerMiB = 2 ** 20 / plainWorkload.size;
const unit = 'records/s';

export const tieredReads: AppCase<TieredTarget> = {
  name: 'tiered-reads',
  method:
    'A new consumer reads 320 MiB from one partition, in turn from the store and from the page cache. ' +
    'Both reads are repeated while 64 callers in another process await sends to a third topic.',
  async prepare(context) {
    const { target, stack } = context;
    const reader = stack.use(await openClient(target));
    const [local, remote] = [await fill(context, 'local', 320), await fill(context, 'remote', 320)];
    await target.fleet.client.admin.topics.create('live', { partitions: 1 });
    await target.offload('remote');
    const broker = await target.restartWithDelay();
    await target.fleet.client.admin.backup.sync();
    const producer = stack.use(target.fleet.client.producer());
    const [value] = valuesOf(appWorkload);
    const readLocal = async (): Promise<number> => local.count / (await reader.consume(local));
    const readRemote = (): Promise<number> =>
      fromStore(broker, remote.count, async () => remote.count / (await reader.consume(remote)));
    const send = (): Promise<unknown> => producer.send('live', value as Buffer);
    return async () => {
      const alone = { baseline: await readLocal(), value: await readRemote() };
      const details = { baseline: await sendDuring(readLocal, send), value: await sendDuring(readRemote, send) };
      return [
        { title: 'Reading from the store against the disk', unit, ...alone, target: { atLeast: 0.5 } },
        {
          title: 'Awaited sends during those reads',
          unit,
          value: details.value.sendsPerSecond,
          baseline: details.baseline.sendsPerSecond,
          target: { atLeast: 0.8 },
          details,
        },
      ];
    };
  },
};

export const tieredReaders: AppCase<TieredTarget, Row> = {
  name: 'tiered-readers',
  method: '100 clients connect to the broker, and each reads its own hundredth of 600 MiB from the store.',
  async prepare(context) {
    const { target, stack } = context;
    const { topic, count } = await fill(context, 'remote', 600);
    await target.offload(topic);
    const broker = await target.restartWithDelay();
    await target.fleet.client.admin.backup.sync();
    const clients = await Promise.all(
      Array.from({ length: 100 }, async () => stack.use(await connect({ brokers: target.fleet.brokers }))),
    );
    const share = Math.floor(count / clients.length);
    const readShares = async (): Promise<number> => {
      const reads = clients.map((client, index) =>
        readBatches(client.consumer({ topic, from: index * share, until: { count: share } })),
      );
      return (await Promise.all(reads)).reduce((sum, each) => sum + each);
    };
    return async () => {
      forgetPeak(broker);
      const perSecond = await fromStore(broker, count, () => rateOf(share * clients.length, readShares));
      const title = "The broker's peak memory with 100 readers against its budget";
      return [
        { title, unit: 'MB', value: peakMb(broker), baseline: 400, target: { atMost: 1 } },
        { title: '100 readers together', unit, values: { Measured: perSecond } },
      ];
    };
  },
};

function openClient({ entrances }: TieredTarget): Promise<ClientProcess> {
  return ClientProcess.open(entrances['gateway']?.drivers[0] as DriverSpec);
}

/** At any scale, the topic is several times as large as the broker's read cache. */
async function fill(
  { target, scale }: AppContext<TieredTarget>,
  topic: string,
  mebibytes: number,
): Promise<ThroughputJob> {
  const job = { topic, workload: plainWorkload, count: Math.ceil(Math.max(256, mebibytes * scale)) * recordsPerMiB };
  await using writer = await openClient(target);
  await writer.createTopic(topic, plainWorkload);
  await writer.produce(job);
  return job;
}

/** Throws unless the broker made about one request per MiB of the `count` records, instead of using its cache. */
async function fromStore(broker: ServiceProcess, count: number, read: () => Promise<number>): Promise<number> {
  const before = await storeRequests(broker, 'get');
  const result = await read();
  const requests = (await storeRequests(broker, 'get')) - before;
  if (requests < (0.9 * count) / recordsPerMiB)
    throw new Error(`${count} records took only ${requests} store requests`);
  return result;
}

async function sendDuring(
  read: () => Promise<number>,
  send: () => Promise<unknown>,
): Promise<{ readonly readsPerSecond: number; readonly sendsPerSecond: number }> {
  const startMs = performance.now();
  let [sent, isReading] = [0, true];
  const callers = Array.from({ length: 64 }, async () => {
    for (; isReading; sent++) await send();
  });
  const reading = read().finally(() => {
    isReading = false;
  });
  const [readsPerSecond] = await Promise.all([reading, ...callers]);
  return { readsPerSecond, sendsPerSecond: (1_000 * sent) / (performance.now() - startMs) };
}
