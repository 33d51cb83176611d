import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { readCommand, usage } from './command-line.ts';

test('a quick run has one short round of the chosen cases', () => {
  const { selected, options } = readCommand(['--suite', 'headline', '--only', 'jobs,pages', '--quick']);
  assert.deepEqual(
    selected.map(({ name }) => name),
    ['headline'],
  );
  assert.deepEqual([options.only, options.runs, options.scale], [['jobs', 'pages'], 1, 0.1]);
});

for (const [args, message] of [
  ['--suite plots --only jobs', /--only does not apply to "plots"/],
  ['--suite plots --publish', /--publish does not apply to "plots"/],
  ['--suite queues --update', /--update does not apply to "queues": expected ci/],
  ['--suite queues --only pages', /no case is named "pages": expected bullmq/],
]) {
  test(`${args} is refused`, () => {
    assert.throws(() => readCommand(args.split(' ')), message);
  });
}

test('--help and a mistake both print the usage, without a stack trace', () => {
  const run = (...args) => {
    const { status, stdout, stderr } = spawnSync(process.execPath, [join(import.meta.dirname, 'main.ts'), ...args]);
    return [status, `${stdout}`, `${stderr}`];
  };
  assert.deepEqual(run('--help'), [0, `${usage}\n`, '']);
  assert.deepEqual(run('--suite', 'nope'), [2, '', `bench: there is no suite "nope"\n${usage}\n`]);
});
