import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { seededRandom } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { checkRecords } from './check-records.ts';
import { type FindingName, findingNames } from './findings.ts';
import { Execution } from './testing/execution.ts';
import { plants } from './testing/planted.ts';

const steps = 300;
const seed = fc.integer();

describe('random executions', () => {
  test('a correct execution has no findings', async () => {
    let [exempt, unknown, failed] = [0, 0, 0];
    const property = fc.property(seed, (each) => {
      const { findings, anomalies, counts } = checkRecords(new Execution(each).run(steps).events);
      assert.deepEqual(findings, []);
      assert.ok(counts.acknowledged > 10, JSON.stringify(counts));
      unknown += counts.unknown;
      failed += counts.failed;
      exempt += anomalies['lost-write'].exempt + anomalies.unseen.exempt;
    });
    await fc.assert(property, { numRuns: 200 });
    assert.ok(exempt > 200, 'acknowledgments of the lower levels were lost');
    assert.ok(unknown > 200 && failed > 200, `${unknown} of unknown outcome, ${failed} failed`);
  });

  for (const [name, plant] of Object.entries(plants) as [FindingName, (typeof plants)['unseen'] & object][]) {
    test(`finds an injected ${name}`, async () => {
      let planted = 0;
      const property = fc.property(seed, (each) => {
        const events = structuredClone(new Execution(each).run(steps).events);
        if (!plant(events, seededRandom(each))) return;
        planted++;
        const { anomalies } = checkRecords(events);
        const found = findingNames.filter((other) => anomalies[other].found > 0);
        assert.ok(found.includes(name), `found: ${found.join(', ')}`);
      });
      await fc.assert(property, { numRuns: 40 });
      assert.ok(planted >= 10, `planted ${planted} times`);
    });
  }
});
