/** The launcher of the installed `fleetmq` command under Node 20, with a small program in place of the CLI. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { before, test } from 'node:test';
import { nodeVersion } from '../../apps/cli/bin/node-runtime.mjs';
import { Project } from './testing/user.ts';

const project = new Project();

before(async () => {
  await project.run('cp -r "$CLONE/apps/cli/bin" . && mkdir src');
  project.write(
    'src/main.ts',
    `import { readFileSync } from 'node:fs';
     const [command, argument] = process.argv.slice(2);
     if (command === 'cat') process.stdout.write(readFileSync(argument ?? 0));
     if (command === 'version') process.stdout.write(process.versions.node);
     if (command === 'fail') { console.error(argument); process.exitCode = 7; }
     if (command === 'wait') {
       for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(signal.length));
       setInterval(() => {}, 1000);
       console.log('waiting');
     }`,
  );
});

test('downloads the pinned version of Node', {
  skip: process.platform !== 'linux' && 'may get an earlier one',
}, async () => {
  assert.equal(await project.run('bin/fleetmq.mjs version'), nodeVersion);
});

test('passes arguments, stdio, open descriptors and the exit code through', async () => {
  assert.equal(await project.run('echo piped | bin/fleetmq.mjs cat'), 'piped\n');
  assert.equal(await project.run('bin/fleetmq.mjs cat /dev/fd/5 5< <(echo substituted)'), 'substituted\n');
  const failed = await project.attempt(`bin/fleetmq.mjs fail 'a "b" $c'`);
  assert.deepEqual(failed, { code: 7, stdout: '', stderr: 'a "b" $c\n' });
});

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGKILL']) {
  test(`${signal} reaches the program`, async () => {
    const launcher = project.start('exec bin/fleetmq.mjs wait');
    await once(launcher.stdout, 'data');
    launcher.kill(signal);
    // The pipes close only when the program has exited too.
    assert.deepEqual(await once(launcher, 'close'), signal === 'SIGKILL' ? [null, signal] : [signal.length, null]);
  });
}

test('uses the current Node if it is new enough', async () => {
  assert.equal(await project.run('echo direct | XDG_CACHE_HOME=/dev/null "$NODE24" bin/fleetmq.mjs cat'), 'direct\n');
});

for (const [name, setup, message] of [
  [
    'an old Node',
    "Object.defineProperty(process.versions, 'node', { value: '18.0.0' })",
    /Node 18.0.0 is not supported/,
  ],
  [
    'an unknown platform',
    "Object.defineProperty(process, 'arch', { value: 'mips' })",
    /there is no build for \w+-mips/,
  ],
  ['a failed download', "process.env.npm_config_offline = 'true'", /could not be downloaded \(.*ENOTCACHED\)/],
]) {
  test(`explains ${name} in one line`, async () => {
    project.write('setup.cjs', setup);
    const caches = 'XDG_CACHE_HOME="$PWD/cache" npm_config_cache="$PWD/cache"';
    const { code, stderr } = await project.attempt(`${caches} node --require ./setup.cjs bin/fleetmq.mjs`);
    assert.equal(code, 1);
    assert.match(stderr, /^fleetmq: .*; install Node 24 or later\n$/);
    assert.match(stderr, message);
  });
}
