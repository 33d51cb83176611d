/** Compares Publish and Pull with the low-level calls, from the Go program in `go/`. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@fleetmq/client/node';
import { run } from '../../scripts/programs.ts';
import type { AppCase, Comparison } from '../apps/app-case.ts';
import { ask } from '../peers/provision.ts';
import type { Target } from '../targets/target.ts';

type Rates = Readonly<Record<'Publish' | 'Produce' | 'Pull' | 'Fetch', number>>;

const repository = join(import.meta.dirname, '../..');
const sliceMs = 300;

export const publishPull: AppCase<Target & { readonly url: string }> = {
  name: 'publish-pull',
  method:
    'One Go caller writes and reads 100 keyed records of 1 KiB per call in one partition, in alternating slices. Both ' +
    'writes have an idempotency key, and both reads commit once per call.',
  async prepare({ target, folder, scale, stack }) {
    const program = await build(folder);
    const { admin } = stack.use(await connect({ url: target.url }));
    const flags = [`-address=${new URL(target.url).host}`, `-slice=${sliceMs * scale}ms`];
    let round = 0;
    return async () => {
      round++;
      const [published, produced] = [`published-${round}`, `produced-${round}`];
      for (const topic of [published, produced]) await admin.createTopic(topic, { partitions: 1 });
      const output = await run(program, [...flags, `-published=${published}`, `-produced=${produced}`]);
      for (const topic of [published, produced]) await admin.deleteTopic(topic);
      const rates = JSON.parse(output) as Rates;
      return [
        comparison('`Publish` against `Produce` with `ACK_ALL`', rates.Publish, rates.Produce, 0.8),
        comparison("A group's `Pull` against `Fetch` with a commit", rates.Pull, rates.Fetch, 0.7),
      ];
    };
  },
};

function comparison(title: string, value: number, baseline: number, atLeast: number): Comparison {
  return { title, unit: 'records/s', value, baseline, target: { atLeast } };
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
