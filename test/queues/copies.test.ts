/** A bundler such as Next's loads the client several times, and the copies share one connection. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { startFleet } from '@fleetmq/testkit';
import { build } from 'esbuild';

const own = await import('@fleetmq/client');
const stdin = { contents: "export * from '@fleetmq/client'", resolveDir: import.meta.dirname };
const { outputFiles } = await build({ stdin, bundle: true, minify: true, format: 'esm', write: false });
const other = await import(`data:text/javascript,${encodeURIComponent(`${outputFiles[0].text}//# sourceURL=copy.js`)}`);
const fleet = await startFleet({ brokers: 1, controllers: 1 });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
await client.admin.queues.create('jobs', { attempts: 3, backoffMs: 1, keepResultsMs: 600_000 });

test('instanceof gives the same result for both copies of every exported error class', () => {
  const names = Object.keys(own).filter((name) => own[name].prototype instanceof Error);
  assert.ok(names.length >= 10);
  for (const made of names) {
    const error = Object.create(own[made].prototype);
    for (const name of names)
      assert.equal(
        error instanceof other[name],
        Object.prototype.isPrototypeOf.call(own[name].prototype, error),
        `${made} as ${name}`,
      );
  }
  class Declined extends other.NonRetriableError {}
  assert.deepEqual(
    [new Declined() instanceof own.NonRetriableError, new other.NonRetriableError() instanceof Declined],
    [true, false],
  );
  assert.deepEqual([null, 'text', { name: 'DomainError' }].filter(other.isDomainError), []);
});

test("a worker obeys the other copy's errors, and the other copy recognizes the client's", async () => {
  const queue = client.queue('jobs', { value: other.codec.json() });
  let runs = 0;
  await using _worker = queue.work(() => {
    runs++;
    throw new other.NonRetriableError('declined');
  });
  await assert.rejects(queue.result(await queue.add({})), other.JobError);
  assert.equal(runs, 1);
  await assert.rejects(client.admin.topics.describe('missing'), other.isDomainError);
});
