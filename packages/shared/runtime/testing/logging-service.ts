/** A service for standard-output.test.ts. It runs the commands that arrive over IPC, and responds with the counts of dropped lines. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { z } from 'zod';
import { startThread } from '../host/start-thread.ts';
import { runService } from '../ops/lifecycle.ts';
import { droppedLogLines } from '../ops/standard-output.ts';

const padding = 'x'.repeat(1_000);

await runService({
  name: 'fixture',
  schema: z.object({}),
  async start(_, { logger }) {
    const commands: Record<string, (count: number) => unknown> = {
      log(count) {
        for (let index = 0; index < count; index++) logger.info({ padding }, 'ordinary');
      },
      audit(count) {
        for (let index = 0; index < count; index++) logger.info({ audit: true, padding }, 'audited');
      },
      async print() {
        process.stdout.write('{"message":"stdout"}\n');
        process.stderr.write('{"message":"stderr"}\n');
        const source = `console.error('{"message":"thread"}')`;
        await once(startThread(new URL(`data:text/javascript,${source}`), { execArgv: [] }), 'exit');
      },
      // Starting a child makes the descriptors that it inherits blocking, also for this process.
      share: () => spawnSync('true', { stdio: 'inherit' }),
      crash() {
        setImmediate(() => {
          throw new Error('a bug');
        });
      },
    };
    process.on('message', async ([name, count]: [string, number]) => {
      await commands[name]?.(count);
      process.send?.(droppedLogLines());
    });
    process.send?.(droppedLogLines());
    return { [Symbol.asyncDispose]: async () => process.disconnect?.() };
  },
});
