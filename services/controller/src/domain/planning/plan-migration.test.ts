import assert from 'node:assert/strict';
import { test } from 'node:test';
import { effectiveTopicConfig, segmentMarker, supportedFeatures } from '@fleetmq/metadata';
import * as fc from 'fast-check';
import { Machine, topicId, topicOn } from '../../testing/machine.ts';
import { requireCommandLevel } from '../command-levels.ts';
import { metadataLevel } from '../view.ts';
import { awaitedBrokers, migrationEffects, planMigrationStep } from './plan-migration.ts';

const features = Object.fromEntries(supportedFeatures);

function clusterAt(level, configs) {
  const machine = Machine.at(level);
  machine.register(1, { features });
  machine.unfence(1);
  for (const [index, config] of configs.entries())
    machine.do({ ...topicOn([1]), name: `t${index}`, topicId: topicId(index + 1), config: new Map(config) });
  return machine;
}

test('however it is interrupted, the migration ends, and no topic ever changes how it expires', async () => {
  const policy = fc.constantFrom('delete', 'compact', 'compact,delete');
  const topics = fc.array(fc.record({ policy, isMarked: fc.boolean() }), { maxLength: 6 });
  const property = fc.property(fc.integer({ min: 5, max: 23 }), topics, fc.nat(), (level, all, choice) => {
    const isMarked = (topic) => topic.isMarked && level >= 13;
    const machine = clusterAt(
      level,
      all.map((topic) => [['cleanup.policy', topic.policy], ...(isMarked(topic) ? [segmentMarker] : [])]),
    );
    const { image } = machine;
    const expected = all.map((topic) => topic.policy === 'compact,delete' && level >= 17 && !isMarked(topic));
    const expires = (topic) =>
      metadataLevel(image) >= 17 && effectiveTopicConfig(topic, image.cluster, 1).expiresRecords === true;
    for (let steps = 0; metadataLevel(image) < 24; steps++) {
      assert.ok(steps < 3 + 2 * all.length);
      const commands = planMigrationStep(image);
      const command = commands[(choice + steps) % commands.length];
      requireCommandLevel(image.cluster.features, command);
      machine.do(command);
      assert.deepEqual(image.topics().map(expires), expected);
    }
    assert.ok(image.topics().every(({ config }) => !config.has(segmentMarker[0])));
  });
  await fc.assert(property);
});

test('it waits for each broker that last registered with an older release', () => {
  const machine = Machine.at(12, 1, 2, 3);
  machine.register(2, { features });
  assert.deepEqual(awaitedBrokers(machine.image), [1, 3]);
});

test('only what it would really delete needs consent, and a long list is cut', () => {
  const compacted = Array(300).fill([['cleanup.policy', 'compact']]);
  assert.deepEqual(migrationEffects(clusterAt(5, [[]]).image), []);
  assert.deepEqual(migrationEffects(clusterAt(22, compacted).image), []);
  assert.match(migrationEffects(clusterAt(21, compacted).image).join(), /these topics: (t\d+, ){9}t\d+ and 290 more$/);
});
