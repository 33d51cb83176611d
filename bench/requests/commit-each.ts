/** Compares a commit per record with an awaited send per record. Each waits for one synced write. */
import { connect } from '@fleetmq/client/node';
import { type AppCase, appWorkload } from '../apps/app-case.ts';
import { writeKeyed } from '../apps/keyed-records.ts';
import { closedLoop } from '../closed-loop.ts';
import { alternate, compareSlices, sliceSeconds } from '../slices.ts';
import type { Target } from '../targets/target.ts';
import { valuesOf } from '../workload.ts';

const [backlog, sends] = ['backlog', 'sends'];
/** Far more than one member can commit in a round. */
const backlogRecordsPerSecond = 20_000;
/** The first round is the warm-up, and is this many times as long. */
const warmUpScale = 4;
const warmUpSeconds = 6;

export const commitEach: AppCase<Target> = {
  name: 'commit-each',
  method:
    "The only member of a new group iterates over a backlog in one partition with `commit: 'each'`. The baseline is one " +
    'caller that awaits each send, in the same process.',
  async prepare({ target, scale, stack }) {
    const driver = target.entrances['gateway']?.drivers[0];
    if (driver?.kind !== 'fleetmq') throw new Error('the target has no gateway');
    const client = stack.use(await connect({ url: driver.gateway }));
    for (const topic of [backlog, sends]) await client.admin.topics.create(topic);
    await writeKeyed(client, backlog, Math.ceil(backlogRecordsPerSecond * (warmUpSeconds * scale + 2 * sliceSeconds)));
    const producer = stack.use(client.producer());
    const value = valuesOf(appWorkload)[0] as Buffer;
    let rounds = 0;
    return async () => {
      const length = scale * (rounds++ === 0 ? warmUpScale : 1);
      const group = `workers-${rounds}`;
      await using consumer = client.consumer({ group, topic: backlog, from: 'earliest', until: 'end', commit: 'each' });
      const records = consumer[Symbol.asyncIterator]();
      const commit = async (): Promise<void> => {
        if ((await records.next()).done) throw new Error('the backlog has ended');
      };
      // The first record waits for the member to join.
      await commit();
      const slices = await alternate(length, [
        { target, slice: () => callsPerSecond(commit) },
        { target, slice: () => callsPerSecond(() => producer.send(sends, value)) },
      ]);
      const title = "A group with `commit: 'each'` against awaited sends";
      return [{ title, unit: 'records/s', ...compareSlices(...slices), target: { atLeast: 0.7 } }];
    };
  },
};

async function callsPerSecond(call: () => Promise<unknown>): Promise<number> {
  const { perSecond, errors } = await closedLoop({ callers: 1, seconds: sliceSeconds, warmUpSeconds: 0 }, call);
  if (errors > 0) throw new Error(`${errors} calls failed`);
  return perSecond;
}
