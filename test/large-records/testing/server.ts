/** A `fleetmq server` process, optionally under a memory limit that the kernel enforces. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { sumMetric } from '../../../bench/metrics.ts';
import { fleetmq } from '../../deploy/testing/command.ts';
import { createLimitedGroup, createRunGroup, removeGroup } from '../../shop/site/cgroups.ts';

export const needsRoot = {
  skip: (process.platform !== 'linux' || process.getuid() !== 0) && 'only root on Linux can set a memory limit',
};

export async function startServer({ limitBytes = undefined, flags = [] } = {}) {
  await using stack = new AsyncDisposableStack();
  const directory = stack.use(mkdtempDisposableSync(join(tmpdir(), 'fleetmq-server-'))).path;
  let limited = [];
  if (limitBytes !== undefined) {
    const group = createRunGroup(basename(directory));
    // The server's child processes end a moment after it.
    stack.defer(() => waitFor('an empty group', () => removeGroup(group) ?? true, { retryErrors: true }));
    limited = createLimitedGroup(join(group, 'server'), limitBytes);
  }
  const words = ['server', `--data.folder=${directory}/data`, '--listen.client.port=0', ...flags];
  const child = stack.use(fleetmq(words, {}, undefined, undefined, limited));
  const { url, gateway } = await child.ready();
  let isUp = true;
  const died = child.ended.then(({ code, stderr }) => {
    isUp = false;
    return `the server has ended with ${code ?? 'a signal'}:\n${stderr.slice(-3_000)}`;
  });
  const resources = stack.move();
  return {
    url,
    isUp: () => isUp,
    unreadBytes: () => sumMetric(gateway.listeners.ops.port, 'fleetmq_gateway_answer_bytes'),
    waitingReads: () => sumMetric(gateway.listeners.ops.port, 'fleetmq_gateway_waiting_reads'),
    /** Anonymous memory, which the kernel cannot reclaim. */
    usedBytes: () =>
      1024 * Number(/RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))?.[1] ?? 0),
    /** Runs the work, and fails with the server's log if the server ends meanwhile. */
    async survives(work) {
      // Clients notice a death first, and their errors would hide it.
      const done = work().then(
        () => undefined,
        (error) => sleep(1_000).then(() => Promise.reject(error)),
      );
      const death = await Promise.race([done, died]);
      if (death !== undefined) assert.fail(death);
    },
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}
