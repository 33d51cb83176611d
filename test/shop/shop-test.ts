import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { testSeed as seed } from '@fleetmq/shared/testing/seed';
import { launchShop } from './launch.ts';
import { missingRequirement } from './requirements.ts';

/** Runs each of the events once, under a light load. */
export function testShop(name: string, options: Parameters<typeof launchShop>[1]): void {
  test(`${name}; seed ${seed}`, { skip: missingRequirement() ?? false }, async () => {
    const out = mkdtempSync(join(tmpdir(), 'fleetmq-shop-'));
    assert.ok(await launchShop(out, { ...options, seed, unitsPerSecond: 0.5 }), `the logs are in ${out}`);
    rmSync(out, { recursive: true });
  });
}
