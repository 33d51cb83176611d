import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createInterface } from 'node:readline';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { run } from './command.ts';
import { clients, cutBetween } from './links.ts';
import { PrivateNetwork } from './network.ts';
import { missingRequirement } from './requirements.ts';
import { claimSlot, leftoversOf } from './slot.ts';

const missing = await missingRequirement();
/** A concurrent test could claim a lower slot as soon as it is free, and its resources would look like leftovers. */
const high = 12;

describe('slots', { skip: missing ?? false }, () => {
  test('two runs get different slots and leave nothing behind', async () => {
    const prefixes: string[] = [];
    {
      await using one = await claimSlot(high);
      await using other = await claimSlot(high);
      assert.notEqual(one.prefix, other.prefix);
      for (const slot of [one, other]) {
        await PrivateNetwork.create(slot, ['c1']);
        prefixes.push(slot.prefix);
        assert.ok((await leftoversOf(slot)).length >= 3);
      }
    }
    for (const prefix of prefixes) assert.deepEqual(await leftoversOf({ prefix }), []);
  });

  test('links are cut and healed', async () => {
    await using slot = await claimSlot();
    const network = await PrivateNetwork.create(slot, ['c1', 'c2']);
    const [program, ...through] = network.through('c1');
    const rules = async () => await run(program as string, [...through, 'nft', 'list', 'ruleset']);
    await network.inject('one', { cuts: cutBetween(['c1'], ['c2']) });
    await network.inject('two', { cuts: cutBetween(['c1'], [clients]) });
    assert.match(
      await rules(),
      new RegExp(`saddr ${network.addressOf('c2')} drop[^]*daddr ${network.addressOf(clients)} drop`),
    );
    await network.heal('one');
    assert.doesNotMatch(await rules(), new RegExp(`saddr ${network.addressOf('c2')} drop`));
    await network.healAll();
    assert.doesNotMatch(await rules(), /drop/);
  });

  test('the reaper cleans up after a killed run', async () => {
    const entryPoint = fileURLToPath(new URL('./testing/slot.ts', import.meta.url));
    const child = spawn(process.execPath, ['--disable-warning=ExperimentalWarning', entryPoint, String(high)], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const [line] = (await once(createInterface({ input: child.stdout }), 'line')) as [string];
    const { prefix, pid } = JSON.parse(line) as { prefix: string; pid: number };
    assert.ok((await leftoversOf({ prefix })).length >= 6);
    assert.ok(fs.existsSync(`/proc/${pid}`));
    child.kill('SIGKILL');
    await waitFor('nothing is left', async () => (await leftoversOf({ prefix })).length === 0, { intervalMs: 50 });
    assert.equal(fs.existsSync(`/proc/${pid}/exe`), false);
  });
});
