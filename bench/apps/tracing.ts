import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type Client, connect } from '@fleetmq/client/node';
import { openTelemetry, type Tracing } from '@fleetmq/client/tracing';
import { context } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-proto';
import { AlwaysOnSampler, BatchSpanProcessor, ParentBasedSampler, TracerProvider } from '@opentelemetry/sdk-trace';
import { alternate, compareSlices } from '../slices.ts';
import { type FleetTarget, fleetOf } from '../targets/fleet.ts';
import { valuesOf } from '../workload.ts';
import { type AppCase, type AppContext, appWorkload, type Comparison } from './app-case.ts';
import { rateOf } from './keyed-records.ts';

interface Side {
  readonly target: FleetTarget;
  readonly client: Client;
  readonly tracing?: Tracing;
}

/** Returns how many records it handled. */
type Load = (side: Side, topic: string, count: number) => Promise<number>;

const value = valuesOf(appWorkload)[0] as Buffer;
const recordsPerCall = 100;

export const tracingCost: AppCase = {
  name: 'tracing',
  method:
    'The client (with `rootSampleRatio`) and the gateway each sample 1% of traces and export them to a local OTLP endpoint that discards them. The ' +
    'baseline is a second cluster and client with tracing off. Records go through the gateway to one partition.',
  async prepare(app) {
    const [traced, plain] = [await startTraced(app), { target: app.target, client: app.target.fleet.client }] as const;
    let topics = 0;
    /** In a slice, each load continues on the topic of the previous one. */
    const compare = async (count: number, loads: Record<string, Load>): Promise<Comparison[]> => {
      const slice = async (side: Side): Promise<number[]> => {
        const topic = `traced-${++topics}`;
        await side.client.admin.topics.create(topic, { partitions: 1 });
        await readBatches(side, topic, 0); // Waits until the partition has a leader.
        const rates: number[] = [];
        for (const load of Object.values(loads)) rates.push(await rateOf(count, () => load(side, topic, count)));
        await side.client.admin.topics.delete(topic);
        return rates;
      };
      const [values, baselines] = await alternate(app.scale, [
        { target: traced.target, slice: () => slice(traced) },
        { target: plain.target, slice: () => slice(plain) },
      ]);
      return Object.keys(loads).map((title, row) => ({
        title: `${title}, 1% sampling against tracing off`,
        unit: 'records/s',
        ...compareSlices(
          values.map((rates) => rates[row] as number),
          baselines.map((rates) => rates[row] as number),
        ),
        target: { atLeast: 0.95 },
      }));
    };
    return async () => [
      ...(await compare(100_000, {
        '`sendBatch` of 100 records': sendBatches,
        '`batches`': readBatches,
        '`run` with an empty handler': run,
      })),
      ...(await compare(10_000, { 'Awaited sends by 64 callers': sendAwaited })),
    ];
  },
};

async function startTraced({ folder, stack }: AppContext): Promise<Side> {
  const collector = createServer((request, response) => request.resume().on('end', () => response.end()));
  await once(collector.listen(0, '127.0.0.1'), 'listening');
  stack.defer(() => collector.close().closeAllConnections());
  const variables = {
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${(collector.address() as AddressInfo).port}`,
    OTEL_TRACES_SAMPLER: 'parentbased_traceidratio',
    OTEL_TRACES_SAMPLER_ARG: '0.01',
  };
  Object.assign(process.env, variables);
  try {
    const target = stack.use(await fleetOf(1)(folder));
    const tracerProvider = new TracerProvider({
      sampler: new ParentBasedSampler({ root: new AlwaysOnSampler() }),
      spanProcessors: [new BatchSpanProcessor({ exporter: new OTLPTraceExporter() })],
    });
    stack.defer(() => tracerProvider.shutdown());
    context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
    stack.defer(() => context.disable());
    const tracing = openTelemetry({ tracerProvider, rootSampleRatio: 0.01 });
    return { target, client: stack.use(await connect({ url: target.fleet.url, tracing })), tracing };
  } finally {
    for (const name of Object.keys(variables)) delete process.env[name];
  }
}

const sendBatches: Load = async ({ client }, topic, count) => {
  await using producer = client.producer();
  const records = Array.from({ length: recordsPerCall }, () => ({ topic, value }));
  let sent = 0;
  for (; sent < count; sent += records.length) await producer.sendBatch(records);
  await producer.flush();
  return sent;
};

const sendAwaited: Load = async ({ client }, topic, count) => {
  await using producer = client.producer();
  let sent = 0;
  const call = async (): Promise<void> => {
    while (sent < count) {
      sent++;
      await producer.send(topic, value);
    }
  };
  await Promise.all(Array.from({ length: 64 }, call));
  return sent;
};

const readBatches: Load = async ({ client, tracing }, topic) => {
  let read = 0;
  for await (const { records } of client.consumer({ topic, from: 'earliest', until: 'end' }).batches()) {
    const handle = (): void => {
      for (const { valueBytes } of records) if (valueBytes !== undefined) read++;
    };
    await (tracing === undefined ? handle() : tracing.process(records, handle));
  }
  return read;
};

const run: Load = async ({ client }, topic) => {
  let read = 0;
  const consumer = client.consumer({ topic, group: topic, from: 'earliest', until: 'end' });
  await consumer.run({ concurrency: 16, eachRecord: async () => read++ });
  return read;
};
