/** Compares a commit per record with an awaited send per record. Each waits for one synced write. */
import { type Client, connect } from '@fleetmq/client/node';
import { type AppCase, appWorkload } from '../apps/app-case.ts';
import { writeKeyed } from '../apps/keyed-records.ts';
import { closedLoop } from '../closed-loop.ts';
import type { Target } from '../targets/target.ts';
import { valuesOf } from '../workload.ts';

const [backlog, sends] = ['backlog', 'sends'];
/** Far more than one member can commit in a round. */
const backlogRecordsPerSecond = 20_000;
const [warmUpSeconds, measuredSeconds, leadInSeconds] = [6, 1.5, 0.5];

export const commitEach: AppCase<Target> = {
  name: 'commit-each',
  method:
    "The only member of a new group iterates over a backlog in one partition with `commit: 'each'`. The baseline is one " +
    'caller that awaits each send, in the same process.',
  async prepare({ target, scale, stack }) {
    const driver = target.entrances['gateway']?.drivers[0];
    if (driver?.kind !== 'fleetmq') throw new Error('the target has no gateway');
    const client = stack.use(await connect({ url: driver.gateway }));
    for (const topic of [backlog, sends]) await client.admin.createTopic(topic);
    await writeKeyed(client, backlog, Math.ceil(backlogRecordsPerSecond * (warmUpSeconds * scale + leadInSeconds)));
    const producer = stack.use(client.producer());
    const value = valuesOf(appWorkload)[0] as Buffer;
    let rounds = 0;
    return async () => {
      const seconds = (rounds++ === 0 ? warmUpSeconds : measuredSeconds) * scale;
      return [
        {
          title: "A group with `commit: 'each'` against awaited sends",
          unit: 'records/s',
          value: await commitsPerSecond(client, `workers-${rounds}`, seconds),
          baseline: await callsPerSecond(seconds, () => producer.send(sends, value)),
          target: { atLeast: 0.7 },
        },
      ];
    };
  },
};

async function commitsPerSecond(client: Client, group: string, seconds: number): Promise<number> {
  await using consumer = client.consumer({ group, topic: backlog, from: 'earliest', until: 'end', commit: 'each' });
  const records = consumer[Symbol.asyncIterator]();
  // The first record waits for the member to join.
  await records.next();
  return await callsPerSecond(seconds, async () => {
    if ((await records.next()).done) throw new Error('the backlog has ended');
  });
}

async function callsPerSecond(seconds: number, call: () => Promise<unknown>): Promise<number> {
  const { perSecond, errors } = await closedLoop({ callers: 1, seconds, warmUpSeconds: leadInSeconds }, call);
  if (errors > 0) throw new Error(`${errors} calls failed`);
  return perSecond;
}
