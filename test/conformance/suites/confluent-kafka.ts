/** Confluent's Python client, which bundles a current librdkafka. The scenarios are in programs/confluent.py. */
import { join } from 'node:path';
import type { Suite } from '../suite.ts';
import { pythonPackages, run } from '../tools.ts';

const version = '2.17.0';
const program = join(import.meta.dirname, '../programs/confluent.py');

export const suite: Suite = {
  client: `confluent-kafka ${version} (Python)`,
  covers: 'Full batches, both group protocols, static members, transactions with offsets, fencing',
  async run({ startCluster, check }) {
    const python = join(await pythonPackages([`confluent-kafka==${version}`]), 'venv/bin/python');
    const { address } = await startCluster();
    for (const scenario of [
      'produce',
      'cooperative',
      'consumer_protocol',
      'static',
      'unstable_offsets',
      'transactions',
      'fencing',
    ]) {
      await check(scenario, () => run(python, [program, address, scenario], { timeoutMs: 180_000 }));
    }
  },
};
