/**
 * A script in which a job fails while its coordinator's clock is two days ahead. The clock is then corrected, or another broker takes
 * over. It runs without the scenario's workload, whose delayed jobs such a clock would start early.
 */
import { codec } from '@fleetmq/client';
import { queuesTopic } from '@fleetmq/shared';
import { openClient } from '../clients/open-client.ts';
import type { FleetRunOptions } from '../run.ts';
import { smallFleet } from '../seed.ts';
import type { Stage } from '../stage.ts';
import { clientNumberOf, queueName } from '../world.ts';
import { ignoreErrors } from './trials/trial.ts';
import { withoutFrames } from './workers.ts';

const aheadMs = 2 * 86_400_000;
const backoffMs = 5_000;
/** For a tick to notice the correction, and for the worker to find the coordinator. */
const slackMs = 2_500;

export const wrongClockSeed: NonNullable<FleetRunOptions['fixed']> = {
  ...smallFleet,
  consumers: [],
  sendEveryMs: 2_000,
  cleanup: 'none',
  doubledRate: 0,
  upgrade: undefined,
  queueStorage: { loadedBytes: 0 },
};

export async function retryUnderWrongClock(stage: Stage): Promise<void> {
  const { world } = stage;
  const { time } = world.scheduler;
  const client = openClient(world, clientNumberOf('queue trials'), true);
  const queue = client.queue(queueName, { value: codec.string });
  await client.admin.queues.create(queueName, { partitions: 1, replicationFactor: world.seed.replicationFactor });
  // These make the page worth evicting, and keep the log from being trimmed.
  await queue.addMany(Array.from({ length: 20 }, () => ({ value: 'reminder', delayMs: 2 * aheadMs })));
  const starts: number[] = [];
  queue.work(({ attempt }) => {
    starts.push(time.nowMs);
    if (attempt === 1) throw withoutFrames(new Error('failed'));
  }, ignoreErrors);
  for (const correct of [setClockBack, failOver]) {
    await client.admin.queues.describe(queueName);
    const coordinator = stage.leaderOf(queuesTopic);
    starts.length = 0;
    stage.count('clock jump');
    stage.broker(coordinator).life?.process.setWallClock(aheadMs);
    const job = await queue.add('fails', { key: correct === failOver ? 'key' : undefined, backoff: backoffMs });
    while ((await queue.job(job))?.state !== 'delayed') await stage.pass(200);
    await correct(stage, coordinator);
    await client.admin.queues.describe(queueName);
    await stage.pass(backoffMs + slackMs);
    const [failedMs = 0, retriedMs] = starts;
    if (retriedMs === undefined)
      world.fail('liveness', 'a wrong clock does not outlast its correction', `no retry after ${correct.name}`);
    else if (retriedMs < failedMs + backoffMs)
      world.fail('safety', 'a corrected clock starts no retry early', `it came after ${retriedMs - failedMs} ms`);
  }
}

async function setClockBack(stage: Stage, id: number): Promise<void> {
  stage.broker(id).life?.process.setWallClock(0);
}

/** The broker stays down, because it would take the queue back, and each new coordinator measures the whole wait again. */
async function failOver(stage: Stage, id: number): Promise<void> {
  stage.kill(id);
  await stage.failover(id, queuesTopic);
}
