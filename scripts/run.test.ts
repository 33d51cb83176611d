/** The entry points of a clone. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { assertLoadedOnly, listingOldNodeFlag, refusal } from '../test/install/testing/old-node.ts';
import { root } from './tools.ts';

const scratch = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-run-'));
after(() => scratch.remove());
const options = { cwd: root, encoding: 'utf8' };

function commandFor(source) {
  const program = join(scratch.path, 'program.mts');
  writeFileSync(program, source);
  return ['scripts/run.mjs', program];
}

test('a program is the main module, and has its own arguments, stdin and exit code', () => {
  const command = commandFor(`import { text } from 'node:stream/consumers';
    console.log(JSON.stringify([import.meta.main, process.argv.slice(2), await text(process.stdin)]));
    process.exitCode = 7;`);
  const { status, stdout } = spawnSync(process.execPath, [...command, 'a "b"', '-c'], { ...options, input: 'piped' });
  assert.deepEqual([status, JSON.parse(stdout)], [7, [true, ['a "b"', '-c'], 'piped']]);
});

test('a program that throws exits with code 1', () => {
  const { status, stderr } = spawnSync(process.execPath, commandFor("throw new Error('on purpose');"), options);
  assert.equal(status, 1);
  assert.match(stderr, /Error: on purpose/);
});

test("a signal reaches the program's handler, and ends a program that has none", async () => {
  const command = commandFor(
    "process.on('SIGINT', () => process.exit(3)); setInterval(() => {}, 1000); console.log();",
  );
  for (const [signal, ending] of Object.entries({ SIGINT: [3, null], SIGTERM: [null, 'SIGTERM'] })) {
    const child = spawn(process.execPath, command, options);
    await once(child.stdout, 'data');
    child.kill(signal);
    assert.deepEqual(await once(child, 'close'), ending);
  }
});

for (const names of [['run.mjs'], ['setup.mjs'], ['prepare.mjs'], ['fleetmq.mjs', 'run.mjs']]) {
  test(`${names[0]} refuses an old Node in one sentence`, () => {
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      [listingOldNodeFlag, `scripts/${names[0]}`],
      options,
    );
    assert.deepEqual([status, stderr], [1, `${refusal}\n`]);
    assertLoadedOnly(stdout, names);
  });
}
