/** Sends the same seeded requests to Kafka and to FleetMQ. A difference fails unless the docs list it. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { join } from 'node:path';
import { startKafka } from '../../../bench/peers/kafka.ts';
import { accepted, ruleFor } from '../differential/accepted.ts';
import { kafkaSettings, prepare, report, runSubject, subjects } from '../differential/run.ts';
import { smallJvm } from '../java/java.ts';
import type { Suite, SuiteContext } from '../suite.ts';

function* seedsFor({ seed, minutes }: SuiteContext['options']) {
  if (minutes === undefined) return yield* seed === undefined ? [1, 2, 3] : [seed];
  const deadlineMs = Date.now() + minutes * 60_000;
  for (let next = seed ?? randomInt(2 ** 30); Date.now() < deadlineMs; next++) yield next;
}

export const suite: Suite = {
  client: 'Apache Kafka 4.4.0',
  covers: 'The same seeded requests against Kafka and FleetMQ, in old and new versions',
  async run({ directory, startCluster, check, options }) {
    // `large-counts` validates a topic of 9,990 partitions while its topic of 1,020 exists.
    const { address } = await startCluster({ flags: { broker: ['--limits.partitions=20000'] } });
    const kafka = await startKafka(join(directory, 'kafka'), [...smallJvm, '-Xmx768m'], kafkaSettings);
    await using _kafka = kafka.server;
    const servers = [
      { address: kafka.address, nodeId: 1 },
      { address, nodeId: 0 },
    ] as const;
    await Promise.all(servers.map(prepare));
    const startedAt = Date.now();
    const unseen = new Set(Object.keys(accepted));
    let compared = 0;
    for (const seed of seedsFor(options)) {
      for (const subject of subjects) {
        await check(`${subject}, seed ${seed}`, async () => {
          const { differences, steps } = await runSubject(servers, subject, seed);
          compared += steps;
          for (const difference of differences) unseen.delete(ruleFor(difference));
          const unlisted = differences.filter((difference) => ruleFor(difference) === undefined);
          assert.ok(
            unlisted.length === 0,
            `replay with: npm run conformance -- differential --seed ${seed}\n${report(unlisted)}`,
          );
        });
      }
      console.log(`  ${compared} steps in ${Math.round((Date.now() - startedAt) / 1000)} s`);
    }
    const stale = [...unseen].filter((title) => accepted[title].length > 0);
    if (stale.length > 0) console.log(`  listed, but not seen in these seeds: ${stale.join('; ')}`);
  },
};
