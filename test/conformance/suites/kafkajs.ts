/** KafkaJS is a development dependency, so its tests are part of `npm test`. This suite adds them to the table. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { run } from 'node:test';
import manifest from 'kafkajs/package.json' with { type: 'json' };
import type { Suite } from '../suite.ts';

export const suite: Suite = {
  client: `KafkaJS ${manifest.version}`,
  covers: 'Producing, a group, transactions, administration',
  async run({ check }) {
    const files = [join(import.meta.dirname, '../../kafka/kafkajs.test.ts')];
    for await (const { type, data } of run({ files, timeout: 300_000 })) {
      if (type === 'test:pass' || type === 'test:fail') {
        await check(data.name, () => assert.ifError(data.details.error));
      }
    }
  },
};
