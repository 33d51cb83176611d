import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Semaphore } from './semaphore.ts';

/** Creates jobs that end on request, and records the order in which they started. */
function jobs(semaphore: Semaphore) {
  const begun: string[] = [];
  const ends = new Map<string, () => void>();
  const start = (name: string, owner?: object): Promise<void> =>
    semaphore.run(() => {
      begun.push(name);
      return new Promise<void>((resolve) => ends.set(name, resolve));
    }, owner);
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  const end = async (name: string): Promise<void> => {
    ends.get(name)?.();
    await turn();
  };
  return { begun, start, end, turn };
}

test('the jobs of one owner start in order, limited by the number of permits', async () => {
  const { begun, start, end, turn } = jobs(new Semaphore(2));
  const all = ['a', 'b', 'c', 'd'].map((name) => start(name));
  await turn();
  assert.deepEqual(begun, ['a', 'b']);
  await end('b');
  assert.deepEqual(begun, ['a', 'b', 'c']);
  for (const name of ['a', 'c', 'd']) await end(name);
  await Promise.all(all);
  assert.deepEqual(begun, ['a', 'b', 'c', 'd']);
});

test('owners take turns, however many jobs one of them has', async () => {
  const { begun, start, end, turn } = jobs(new Semaphore(1));
  const [greedy, good, other] = [{}, {}, {}];
  const all = ['1', '2', '3', '4'].map((name) => start(name, greedy));
  all.push(start('good', good), start('other', other));
  await turn();
  for (const name of ['1', '2', 'good', 'other', '3', '4']) await end(name);
  await Promise.all(all);
  assert.deepEqual(begun, ['1', '2', 'good', 'other', '3', '4']);
});

test('a lent permit goes to another job and is then reacquired', async () => {
  const semaphore = new Semaphore(1);
  const { begun, start, end, turn } = jobs(semaphore);
  const part = Promise.withResolvers<void>();
  const events: string[] = [];
  const lending = semaphore.run(async () => {
    await semaphore.lend(() => part.promise);
    events.push('back');
  });
  const other = start('other');
  await turn();
  assert.deepEqual(begun, ['other']);
  part.resolve();
  await turn();
  assert.deepEqual(events, []);
  await end('other');
  await Promise.all([lending, other]);
  assert.deepEqual(events, ['back']);
});

test('a job whose signal aborts while it waits never runs, and takes no permit', async () => {
  const semaphore = new Semaphore(1);
  const { begun, start, end, turn } = jobs(semaphore);
  const canceling = new AbortController();
  const first = start('a');
  const canceled = semaphore.run(() => assert.fail('it was canceled'), {}, canceling.signal);
  const last = start('b');
  canceling.abort(new Error('canceled'));
  await assert.rejects(canceled, { message: 'canceled' });
  await turn();
  for (const name of ['a', 'b']) await end(name);
  await Promise.all([first, last]);
  assert.deepEqual(begun, ['a', 'b']);
});
