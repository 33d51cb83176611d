/** A request with reports that waits for the next job. The waits are lengthened, so that a slow machine cannot end them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { QueueRunner } from '../../services/broker/src/shell/queues/queue-runner.ts';
import { WaitingPolls } from '../../services/broker/src/shell/queues/waiting-polls.ts';
import { startQueue } from './testing/start-queue.ts';

test('a lingering report is stored at once, gets the next job, and can be retried after a crash', async (t) => {
  const { wait } = WaitingPolls.prototype;
  t.mock.method(WaitingPolls.prototype, 'wait', function (poll, poller, waitMs) {
    return wait.call(this, poll, poller, poll.reports.length > 0 ? 600_000 : waitMs);
  });
  const polls = t.mock.method(QueueRunner.prototype, 'poll');
  const { queue, restart } = await startQueue(t);
  const seen = [];
  const errors = [];
  const isStored = (count) => {
    const last = polls.mock.calls.at(-1);
    const isReported = last?.arguments[0].reports.length > 0 && last.this.queue.index.workers.size === 0;
    return seen.length === count && isReported && !last.this.queue.table.hasChanges;
  };
  await queue.add(0);
  const worker = queue.work(({ value }) => void seen.push(value), { onError: (error) => errors.push(error.name) });
  await waitFor('the first completion', () => isStored(1));
  polls.mock.resetCalls();
  for (const value of [1, 2, 3]) {
    await queue.add(value);
    await waitFor('the completion', () => isStored(value + 1));
  }
  assert.ok(
    polls.mock.calls.every((call) => call.arguments[0].reports.length > 0),
    'a request only waited',
  );

  await restart();
  await queue.add(4);
  await waitFor('the job after the restart', () => isStored(5));
  await worker.close();
  assert.deepEqual(seen, [0, 1, 2, 3, 4]);
  assert.ok(!errors.includes('LeaseLostError'));
});
