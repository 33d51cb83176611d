/** Platformatic's client for Node. The scenarios are in programs/platformatic.mjs. */
import { join } from 'node:path';
import type { Suite } from '../suite.ts';
import { cached, run } from '../tools.ts';

const version = '2.20.0';
const program = join(import.meta.dirname, '../programs/platformatic.mjs');

export const suite: Suite = {
  client: `@platformatic/kafka ${version}`,
  covers: 'Five compression types, a group, transactions with offsets',
  async run({ startCluster, check }) {
    const cwd = await cached(`platformatic-${version}`, (prefix) =>
      run('npm', ['install', '--ignore-scripts', '--no-audit', '--prefix', prefix, `@platformatic/kafka@${version}`]),
    );
    const { address } = await startCluster();
    for (const scenario of ['produce', 'group', 'transactions']) {
      await check(scenario, () => run(process.execPath, [program, address, scenario], { cwd, timeoutMs: 90_000 }));
    }
  },
};
