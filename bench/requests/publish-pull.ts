/** Compares Publish and Pull with the low-level calls, from the Go program in `go/`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { connect } from '@fleetmq/client/node';
import { run } from '../../scripts/programs.ts';
import type { AppCase, Comparison } from '../apps/app-case.ts';
import { ask } from '../peers/provision.ts';
import { alternate, compareSlices, type Side, sliceSeconds } from '../slices.ts';
import type { Target } from '../targets/target.ts';

/** Records per second. */
type Rates = Readonly<Record<'write' | 'read', number>>;

type Node = Target & { readonly url: string };

const repository = join(import.meta.dirname, '../..');

export const publishPull: AppCase<Node> = {
  name: 'publish-pull',
  method:
    'One Go caller writes and reads 100 keyed records of 1 KiB per call in one partition. Both ' +
    'writes have an idempotency key, and both reads commit once per call.',
  async prepare({ target, folder, scale, stack }) {
    const program = await build(folder);
    const { admin } = stack.use(await connect({ url: target.url }));
    let round = 0;
    return async () => {
      round++;
      const [published, produced] = [`published-${round}`, `produced-${round}`];
      for (const topic of [published, produced]) await admin.topics.create(topic, { partitions: 1 });
      const [value, baseline] = await measureRound(program, target, scale, published, produced);
      for (const topic of [published, produced]) await admin.topics.delete(topic);
      const compare = (title: string, call: keyof Rates, atLeast: number): Comparison => ({
        title,
        unit: 'records/s',
        ...compareSlices(
          value.map((rates) => rates[call]),
          baseline.map((rates) => rates[call]),
        ),
        target: { atLeast },
      });
      return [
        compare('`Publish` against `Produce` with `ACK_ALL`', 'write', 0.8),
        compare("A group's `Pull` against `Fetch` with a commit", 'read', 0.7),
      ];
    };
  },
};

async function measureRound(
  program: string,
  target: Node,
  scale: number,
  published: string,
  produced: string,
): Promise<[Rates[], Rates[]]> {
  const flags = { address: new URL(target.url).host, slice: `${sliceSeconds}s`, published, produced };
  const parameters = Object.entries(flags).map(([name, value]) => `-${name}=${value}`);
  const caller = spawn(program, parameters, { stdio: ['pipe', 'pipe', 'inherit'] });
  await once(caller, 'spawn');
  // A write fails if the caller has exited, which the end of its output reports.
  caller.stdin.on('error', () => {});
  const lines = createInterface({ input: caller.stdout })[Symbol.asyncIterator]();
  const sideOf = (topic: string): Side<Rates> => ({
    target,
    async slice() {
      caller.stdin.write(`${topic}\n`);
      const { done, value } = await lines.next();
      if (done) throw new Error(`the Go caller ended during a slice on ${topic}`);
      return JSON.parse(value) as Rates;
    },
  });
  try {
    return await alternate(scale, [sideOf(published), sideOf(produced)]);
  } finally {
    caller.kill();
  }
}

/** Builds the program in `cwd` with the dependencies of the Go example, and returns its path. */
async function build(cwd: string): Promise<string> {
  await ask('go', ['version']);
  cpSync(join(import.meta.dirname, 'go'), cwd, { recursive: true });
  for (const file of ['go.mod', 'go.sum']) cpSync(join(repository, 'examples/go', file), join(cwd, file));
  await run(join(repository, 'node_modules/.bin/buf'), ['generate', join(repository, 'proto')], { cwd });
  await run('go', ['build', '-buildvcs=false', '-o', 'caller'], { cwd });
  return join(cwd, 'caller');
}
