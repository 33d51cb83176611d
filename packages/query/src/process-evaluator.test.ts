import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { silentLogger } from '@fleetmq/shared';
import { nodeTimers } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { ExpressionError } from './expression-error.ts';
import { ProcessEvaluator } from './process-evaluator.ts';
import { chunkOf, queryText, scanJob } from './testing/jobs.ts';

const start = (options) =>
  new ProcessEvaluator({
    deadlineMs: 60_000,
    heapBytes: 64 << 20,
    timers: nodeTimers,
    logger: silentLogger,
    ...options,
  });

const longList = chunkOf([JSON.stringify(Array(400_000).fill(1))]);

async function count(evaluator) {
  const { groups } = await evaluator.run('scan', scanJob({ select: ['count()'] }, [chunkOf(['1', '2'])]));
  return groups[0].records;
}

function isRunning(pid) {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

test('an expression that allocates without limit fails alone', async () => {
  using evaluator = start();
  const greedy = scanJob({ filter: 'size(value.map(x, value + value)) > 0' }, [longList]);
  const [failure, records] = await Promise.all([
    evaluator.run('scan', greedy).catch((error) => error),
    count(evaluator),
  ]);
  assert.match(failure.message, /needed more than 67108864 bytes of memory/);
  assert.deepEqual([failure.code, failure.retriable, records, evaluator.abortedJobs], ['LIMIT_EXCEEDED', false, 2, 1]);
});

test('an expression that overruns its deadline fails alone, and its process is killed', async () => {
  using evaluator = start({ deadlineMs: 1_500 });
  await count(evaluator);
  const { pid } = evaluator;
  const quadratic = scanJob({ filter: 'value.exists(x, 2.0 in value)' }, [longList]);
  const [failure, records] = await Promise.all([
    evaluator.run('scan', quadratic).catch((error) => error),
    count(evaluator),
  ]);
  assert.match(failure.message, /ran for more than 1500 ms on one record/);
  assert.equal(records, 2);
  await waitFor('the child to exit', () => !isRunning(pid));
});

test('a job that gets no CPU time has four deadlines', { skip: process.platform !== 'linux' }, async () => {
  let expire: () => void;
  let nowMs = 0;
  const after = (delayMs, callback) => {
    expire = () => {
      nowMs += delayMs;
      callback();
    };
    return { cancel: () => undefined };
  };
  using evaluator = start({ clock: { monotonicMs: () => nowMs }, timers: { after } });
  await count(evaluator);
  async function starve(deadlines) {
    const { pid } = evaluator;
    process.kill(pid, 'SIGSTOP');
    const result = count(evaluator).catch(({ code }) => code);
    for (let passed = 0; passed < deadlines; passed++) {
      await setImmediate();
      expire();
    }
    await setImmediate();
    if (evaluator.pid === pid) process.kill(pid, 'SIGCONT');
    return result;
  }
  assert.deepEqual([await starve(3), await starve(4)], [2, 'LIMIT_EXCEEDED']);
});

test('the child starts with the first job, is replaced if it dies, and stops when idle or disposed', async () => {
  let expire: () => void;
  const after = (delayMs, callback) => {
    expire = callback;
    return nodeTimers.after(delayMs, callback);
  };
  using evaluator = start({ timers: { after } });
  assert.equal(evaluator.pid, undefined);
  const error = await evaluator.run('plan', queryText({ select: ['key', 'vaule'] })).catch((thrown) => thrown);
  assert.ok(error instanceof ExpressionError);
  assert.deepEqual([error.position.field, error.position.index, error.position.end], ['select', 1, 5]);

  process.kill(evaluator.pid, 'SIGKILL');
  assert.equal(await count(evaluator), 2);
  const { pid } = evaluator;
  expire();
  await waitFor('the child to exit', () => !isRunning(pid));

  const jobs = [count(evaluator), count(evaluator)];
  await waitFor('a new child', () => evaluator.pid !== undefined);
  evaluator[Symbol.dispose]();
  await Promise.all(jobs.map((job) => assert.rejects(job, { code: 'SHUTTING_DOWN' })));
  assert.equal(evaluator.pid, undefined);
});

test('a job whose child is killed fails alone, with an error that names the lack of memory', {
  skip: process.platform === 'win32',
}, async () => {
  using evaluator = start();
  const slow = evaluator.run('scan', scanJob({ filter: 'value.exists(x, 2.0 in value)' }, [longList]));
  await waitFor('a child', () => evaluator.pid !== undefined);
  process.kill(evaluator.pid, 'SIGKILL');
  await assert.rejects(slow, { code: 'LIMIT_EXCEEDED', retriable: false, message: /was killed.*more memory/ });
  assert.equal(await count(evaluator), 2);
});
