/**
 * Runs a test file a second time, with prefix workers in place of its plain ones. Every queue that the file creates gets two idle
 * siblings, and `queue.work()` starts a worker whose prefix is the queue's name. One queue's name must therefore not begin with the
 * name of another whose worker is running.
 */
import assert from 'node:assert/strict';
import { after, mock, test } from 'node:test';
import { Queues } from '../../../packages/client/src/admin/queues.ts';
import { Client } from '../../../packages/client/src/client.ts';

let usesPrefixWorkers = false;

/** Declares a test of something that only a plain worker does, such as prefetching, or ending when its queue fails. */
export function plainWorkerTest(...args): void {
  if (!usesPrefixWorkers) test(...args);
}

export async function runWithPrefixWorkers(importTests: () => Promise<unknown>): Promise<void> {
  usesPrefixWorkers = true;
  const { create } = Queues.prototype;
  mock.method(Queues.prototype, 'create', async function (name, ...rest) {
    const created = await create.call(this, name, ...rest);
    for (const suffix of ['a', 'b']) await create.call(this, `${name}.sibling-${suffix}`, { ifNotExists: true });
    return created;
  });

  const work = mock.method(Client.prototype, 'work');
  const { queue } = Client.prototype;
  mock.method(Client.prototype, 'queue', function (name, options = {}) {
    const { producer: _, ...codecs } = options;
    return Object.assign(queue.call(this, name, options), {
      work: (handler, workOptions) => this.work({ queuePrefix: name, ...codecs }, handler, workOptions),
    });
  });
  after(() => assert.ok(work.mock.callCount() > 0, 'the file has started no prefix worker'));
  await importTests();
}
