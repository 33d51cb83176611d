/** A subject process, and a peer in this process that is ready to take over its partition and its job. */
import assert from 'node:assert/strict';
import { fork } from 'node:child_process';
import { once } from 'node:events';
import type { Client } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';

interface PairOptions {
  readonly name: string;
  readonly admin: Client['admin'];
  readonly peer: Client;
  /** The subject's options for `connect`, and its `instanceId`. */
  readonly subject: object;
  readonly leaseMs?: number;
}

export async function startPair(stack: AsyncDisposableStack, { name, admin, peer, subject, leaseMs }: PairOptions) {
  await admin.topics.create(name, { partitions: 1 });
  await admin.queues.create(`${name}-jobs`, { ...(leaseMs && { leaseMs }) });
  await stack.use(peer.producer()).send(name, 'record');
  const queue = peer.queue(`${name}-jobs`);
  await queue.add('job');
  const child = fork(new URL('./subject.ts', import.meta.url), [name, JSON.stringify(subject)]);
  stack.defer(() => void child.kill('SIGKILL'));
  await once(child, 'message', { signal: AbortSignal.timeout(120_000) });
  const taken = new Set<'partition' | 'job'>();
  void stack
    .use(peer.consumer({ group: name, topic: name, from: 'earliest' }))
    .run({ eachRecord: () => void taken.add('partition') });
  stack.use(queue.work(() => void taken.add('job'), { onError: () => undefined }));
  const memberIds = async () => (await admin.groups.describe(name)).members.map(({ memberId }) => memberId).sort();
  await waitFor('the peer to join', async () => (await memberIds()).length === 2);
  const before = await memberIds();
  return {
    name,
    child,
    taken,
    async killAndAwaitTakeover(): Promise<void> {
      child.kill('SIGKILL');
      await waitFor(`the takeover of ${name}`, () => taken.size === 2);
    },
    async assertSameMembers(): Promise<void> {
      assert.deepEqual(await memberIds(), before);
    },
  };
}
