/** A service for lifecycle.test.ts. Its configuration selects its behavior, and it reports events on stdout. */
import { DomainError } from '@fleetmq/shared';
import { z } from 'zod';
import { memorySettings } from '../config/memory-settings.ts';
import { memoryLimitBytes } from '../host/memory-limit.ts';
import { runService } from '../ops/lifecycle.ts';
import { MetricsRegistry } from '../ops/metrics.ts';
import { startOps } from '../ops/ops.ts';
import { Readiness } from '../ops/readiness.ts';

const schema = z.object({
  listen: z.object({ port: z.number().int().min(0).max(65_535).default(0) }),
  memory: memorySettings,
  behaviour: z.object({
    start: z.enum(['up', 'hang', 'throw', 'wrong-cluster', 'no-address', 'no-name']).default('up'),
    run: z.enum(['wait', 'throw', 'reject', 'fail']).default('wait'),
    stop: z.enum(['quick', 'hang', 'throw', 'leak']).default('quick'),
  }),
});

await runService({
  name: 'fixture',
  schema,
  stopDeadlineMs: () => 1_000,
  async start({ listen, behaviour }, { logger, stopping, fail }) {
    await using opened = new AsyncDisposableStack();
    opened.defer(() => say('closed'));
    const port = { host: '127.0.0.1', port: listen.port };
    opened.use(await startOps({ ...port, readiness: new Readiness([]), metrics: new MetricsRegistry() }));
    if (behaviour.start === 'throw') throw new Error('broken start');
    if (behaviour.start === 'wrong-cluster') throw new DomainError('WRONG_CLUSTER', 'the folder is of cluster c1');
    if (behaviour.start === 'no-address') throw listenError('listen', 'EADDRNOTAVAIL');
    if (behaviour.start === 'no-name') throw listenError('getaddrinfo', 'EAI_AGAIN');
    if (behaviour.start === 'hang') {
      say('starting');
      await new Promise((_, reject) => stopping.addEventListener('abort', () => reject(stopping.reason)));
    }
    opened.defer(() => stop(behaviour.stop));
    if (behaviour.run === 'throw') setTimeout(() => Promise.reject(new Error('a bug')), 1);
    if (behaviour.run === 'reject') void Promise.reject(new Error('a bug'));
    if (behaviour.run === 'fail') setTimeout(() => fail('the disk is gone', new Error('EIO')), 1);
    logger.info({ limitBytes: memoryLimitBytes() }, 'up');
    say('up');
    return opened.move();
  },
});

async function stop(how: 'quick' | 'hang' | 'throw' | 'leak'): Promise<void> {
  say('stopping');
  if (how === 'throw') throw new Error('broken stop');
  if (how === 'leak') setInterval(() => undefined, 1_000);
  if (how === 'hang') await new Promise(() => setInterval(() => undefined, 1_000));
}

/** Returns the error of an RPC listener whose system call failed. */
function listenError(syscall: string, code: string): DomainError {
  const cause = Object.assign(new Error(`${syscall} ${code}`), { syscall, code });
  return new DomainError('INVALID_CONFIG', 'cannot listen', { cause });
}

function say(word: string): void {
  process.stdout.write(`${word}\n`);
}
