import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  features,
  levelOf,
  requireLevel,
  servedLevel,
  supportedFeatures,
  unsupportedFeature,
  whatLevelBrings,
} from './index.ts';

describe('features', () => {
  test('every level that an operator can enable has a description', () => {
    for (const [name, { level }] of Object.entries(features)) {
      assert.equal(supportedFeatures.get(name), level);
      for (let next = servedLevel.level + 1; next <= level; next++)
        assert.notEqual(whatLevelBrings(name, next), '', `${name} ${next}`);
      assert.equal(whatLevelBrings(name, level + 1), '');
    }
    assert.equal(whatLevelBrings('no such feature', 2), '');
  });

  test('an unlisted feature is at level 1', () => {
    assert.equal(levelOf(new Map(), 'metadata.version'), 1);
    assert.equal(unsupportedFeature(new Map([['new.feature', 1]]), new Map()), undefined);
    assert.match(unsupportedFeature(new Map([['new.feature', 2]]), new Map()) ?? '', /level 2, and 1 is the highest/);
    assert.equal(unsupportedFeature(supportedFeatures, supportedFeatures), undefined);
  });

  test('the error for a missing level names the level and the remedy', () => {
    const wanted = { name: 'metadata.version', level: 25, what: 'an example' } as const;
    const at = (level) => () => requireLevel(new Map([['metadata.version', level]]), wanted);
    assert.doesNotThrow(at(25));
    const message = /an example needs metadata.version 25, and the cluster is at 24: run "fleetmq cluster upgrade"/;
    assert.throws(at(24), { code: 'UNSUPPORTED_VERSION', message });
    assert.throws(at(23), { code: 'NOT_AVAILABLE', message: /at 23: see the controllers' logs/ });
  });
});
