/**
 * The phases of `fleetmq bench`. Each ends after `durationMs` or `recordsMax` records, whichever comes first, and then
 * waits for the records in flight. A record that fails ends its phase with that error, so no figure includes one.
 */
import { randomUUID } from 'node:crypto';
import { type ConsumerOptions, headerText } from '@fleetmq/client';
import { Unhealthy } from '../failure.ts';
import { countOf } from '../output/words.ts';
import { type Measurement, Meter } from './meter.ts';
import { type BenchRecord, type Workload, Writer } from './writer.ts';

/** Timing a small record costs as much as sending it in bulk, so only one in `sampleStride` is timed. */
const sampledBytesMax = 4096;
const sampleStride = 16;
const headerName = 'fleetmq-bench';

/** Writes in bulk, or with `callers` that each await one record at a time. */
export async function measureProduce(workload: Workload, meter: Meter, callers?: number): Promise<Measurement> {
  await using writer = new Writer(workload, meter);
  const isSampled = callers === undefined && workload.values.every(({ length }) => length <= sampledBytesMax);
  function* records(): Iterable<BenchRecord> {
    while (!writer.isDone) {
      yield writer.next(performance.now());
      for (let i = 1; isSampled && i < sampleStride && meter.records < workload.recordsMax; i++) yield writer.next();
    }
  }
  const call = async (): Promise<void> => {
    for (const record of records()) await writer.send(record);
  };
  meter.restart();
  const sending = callers === undefined ? [writer.sendBatch(records())] : Array.from({ length: callers }, call);
  await writer.finish(Promise.all(sending));
  return meter.result();
}

/** Reads from `start` up to the current end of the topic. The time includes finding the offsets and opening the streams. */
export async function measureConsume(
  { client, durationMs, recordsMax, timeoutMs, signal }: Workload,
  meter: Meter,
  start: Pick<ConsumerOptions<never, never>, 'topic' | 'from' | 'assignment'>,
): Promise<Measurement> {
  await using consumer = client.consumer({ ...start, ...readOptions(timeoutMs, signal), until: 'end' });
  // Through a gateway, a consumer would wait indefinitely for a partition without a leader.
  using _ = setTimeout(() => void consumer.close(), durationMs);
  for await (const { records } of consumer.batches()) {
    for (const { valueBytes } of records.slice(0, recordsMax - meter.records)) meter.count(valueBytes?.length ?? 0);
    if (meter.records === recordsMax) break;
  }
  return meter.result();
}

/** Writes `rate` records a second after a warm-up, and measures the time to their acknowledgment and to their delivery. */
export async function measureLatency(workload: Workload, acknowledged: Meter, rate: number): Promise<Measurement[]> {
  const { client, topic, timeoutMs, signal } = workload;
  await using consumer = client.consumer({ topic, from: 'latest', ...readOptions(timeoutMs, signal) });
  await consumer.start();
  await using writer = new Writer(workload, acknowledged);
  const delivered = new Meter('end-to-end');
  // An existing topic may have other writers, including other benchmarks.
  const prefix = `${randomUUID()} `;
  let expected = Number.POSITIVE_INFINITY;
  const reading = (async () => {
    for await (const record of consumer) {
      const text = headerText(record, headerName) ?? '';
      if (!text.startsWith(prefix)) continue;
      delivered.addLatency(performance.now() - Number(text.slice(prefix.length)));
      delivered.count(record.valueBytes?.length ?? 0);
      if (delivered.records >= expected) return;
    }
  })();
  reading.catch((error: unknown) => writer.fail(error));

  await writer.finish(writer.warmUp(rate));
  acknowledged.restart();
  delivered.restart();
  const timed = (startMs: number): BenchRecord => ({
    ...writer.next(startMs),
    headers: { [headerName]: prefix + startMs },
  });
  await writer.finish(writer.pace(rate, () => writer.isDone, timed));
  const written = acknowledged.result();

  expected = written.records;
  using _ = setTimeout(() => void consumer.close(), timeoutMs);
  if (delivered.records < expected) await reading;
  if (delivered.records >= expected) return [written, delivered.result()];
  const missing = countOf(expected - delivered.records, 'acknowledged record');
  throw new Unhealthy(`${missing} did not reach the consumer within ${timeoutMs} ms`, 'fleetmq cluster health');
}

function readOptions(timeoutMs: number, signal: AbortSignal): ConsumerOptions<Uint8Array, Uint8Array> {
  return { outOfRange: 'earliest', unavailableTimeoutMs: timeoutMs, signal };
}
