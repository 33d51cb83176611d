/** Compares the time until a live consumer has a record with the time to acknowledge one. Both wait for one synced write. */
import { connect } from '@fleetmq/client/node';
import { type AppCase, appWorkload } from '../apps/app-case.ts';
import { median } from '../statistics.ts';
import type { Target } from '../targets/target.ts';
import { valuesOf } from '../workload.ts';

const [watched, unwatched] = ['watched', 'unwatched'];
const [warmUpSeconds, measuredSeconds] = [8, 2];

export const liveConsumer: AppCase<Target> = {
  name: 'live-consumer',
  method:
    'One caller sends one record at a time, in turn to a topic that a second client in its process consumes, and to a ' +
    'topic without a consumer.',
  async prepare({ target, scale, stack }) {
    const driver = target.entrances['gateway']?.drivers[0];
    if (driver?.kind !== 'fleetmq') throw new Error('the target has no gateway');
    const writer = stack.use(await connect({ url: driver.gateway }));
    const reader = stack.use(await connect({ url: driver.gateway }));
    for (const topic of [watched, unwatched]) await writer.admin.topics.create(topic);
    const producer = stack.use(writer.producer());
    const records = stack.use(reader.consumer({ topic: watched, from: 'earliest' }))[Symbol.asyncIterator]();
    const value = valuesOf(appWorkload)[0] as Buffer;
    let rounds = 0;
    return async () => {
      const endMs = performance.now() + 1000 * scale * (rounds++ === 0 ? warmUpSeconds : measuredSeconds);
      const [delivered, acknowledged]: [number[], number[]] = [[], []];
      while (performance.now() < endMs) {
        const [deliveredMs] = await Promise.all([timeOf(() => records.next()), producer.send(watched, value)]);
        delivered.push(deliveredMs);
        acknowledged.push(await timeOf(() => producer.send(unwatched, value)));
      }
      return [
        {
          title: 'Median time until a live consumer has a record against the time to acknowledge one',
          unit: 'ms',
          value: median(delivered),
          baseline: median(acknowledged),
          target: { atMost: 1.25 },
        },
      ];
    };
  },
};

async function timeOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}
