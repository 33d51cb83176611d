/** The launcher of the installed `fleetmq` command under Node 20 and an early Node 24, with a small program in place of the CLI. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { before, describe, test } from 'node:test';
import { fallbackVersion, nodeVersion } from '../../apps/cli/bin/node-runtime.mjs';
import { earlyNode24, earlyVersion } from './testing/tools.ts';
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
     if (command === 'process') console.log(process.pid, ...process.execArgv);
     if (command === 'fail') { console.error(argument); process.exitCode = 7; }
     if (command === 'wait') {
       for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit(signal.length));
       setInterval(() => {}, 1000);
       console.log('waiting');
     }`,
  );
  project.write('npm', '#!/bin/sh\necho attempt >>"$ATTEMPTS"\nexit 1');
  await project.run('mkdir failing && mv npm failing && chmod +x failing/npm');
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

describe(`on Node ${earlyVersion}`, { skip: process.platform !== 'linux' && 'may get other versions' }, () => {
  const early = `"${earlyNode24()}"`;

  test('prefers the private Node, and keeps its process ID, flags and open descriptors', async () => {
    assert.equal(await project.run(`${early} bin/fleetmq.mjs version`), nodeVersion);
    const output = await project.run(`echo $$; exec ${early} --no-deprecation bin/fleetmq.mjs process`);
    assert.match(output, /^(\d+)\n\1 --no-deprecation\n$/);
    assert.equal(await project.run(`${early} bin/fleetmq.mjs cat /dev/fd/5 5< <(echo substituted)`), 'substituted\n');
  });

  test('also avoids the later versions that can hang, unless the private Node lacks one of its flags', async () => {
    // The private Node inherits the flag that loads this file, and must not claim the version too.
    project.write(
      'claim.cjs',
      `if (process.versions.node === '${earlyVersion}') {
         Object.defineProperty(process.versions, 'node', { value: process.env.CLAIM });
         if (process.env.FLAG) process.execArgv.push(process.env.FLAG);
       }`,
    );
    const versionWith = (env) => project.run(`${env} ${early} --require ./claim.cjs bin/fleetmq.mjs version`);
    assert.equal(await versionWith('CLAIM=25.9.0'), nodeVersion);
    assert.equal(await versionWith('CLAIM=26.7.0'), nodeVersion);
    assert.equal(await versionWith('CLAIM=26.8.1'), '26.8.1');
    assert.equal(await versionWith('CLAIM=26.7.0 FLAG=--flag-of-a-later-node'), '26.7.0');
  });

  test('runs silently without the download, and attempts it only once a day', async () => {
    const command = `ATTEMPTS="$PWD/attempts" PATH="$PWD/failing:$PATH" XDG_CACHE_HOME="$PWD/daily" ${early} bin/fleetmq.mjs version`;
    assert.deepEqual(await project.attempt(command), { code: 0, stdout: earlyVersion, stderr: '' });
    assert.equal(await project.run(`${command} && cat attempts`), `${earlyVersion}attempt\n`);
    await project.run('touch -d "25 hours ago" daily/fleetmq/*/last-attempt');
    assert.equal(await project.run(`${command} && cat attempts`), `${earlyVersion}attempt\nattempt\n`);
  });

  test('does not retry a registry that never responds', { timeout: 120_000 }, async (t) => {
    let connections = 0;
    const registry = createServer((socket) => {
      connections += 1;
      socket.on('error', () => undefined).resume();
    });
    t.after(() => registry.close());
    await once(registry.listen(0, '127.0.0.1'), 'listening');
    const npm = `npm_config_registry=http://127.0.0.1:${registry.address().port} npm_config_update_notifier=false`;
    const caches = 'XDG_CACHE_HOME="$PWD/silent" npm_config_cache="$PWD/silent"';
    assert.equal(await project.run(`${npm} ${caches} ${early} bin/fleetmq.mjs version`), earlyVersion);
    // npm asks for the list of versions in two of its steps.
    assert.ok(connections >= 1 && connections <= 2, `${connections} connections`);
  });

  test('runs if the cache is not writable, or has a copy that is broken or no newer', async () => {
    assert.equal(await project.run(`XDG_CACHE_HOME=/dev/null ${early} bin/fleetmq.mjs version`), earlyVersion);
    const copy = `other/fleetmq/node-${nodeVersion}-linux-${process.arch}`;
    await project.run(`mkdir -p ${copy}`);
    for (const script of ['exit 127', 'echo v24.1.0']) {
      project.write(`${copy}/node`, `#!/bin/sh\n${script}`);
      const command = `chmod +x ${copy}/node && XDG_CACHE_HOME="$PWD/other" ${early} bin/fleetmq.mjs version`;
      assert.equal(await project.run(command), earlyVersion);
    }
  });
});

describe('after an upgrade without a registry', {
  skip: process.platform !== 'linux' && 'may get other versions',
}, () => {
  const early = `"${earlyNode24()}"`;
  const copyIn = (cache, version) => `${cache}/fleetmq/node-${version}-linux-${process.arch}`;
  const addCopy = (cache, version, binary) =>
    project.run(`mkdir -p ${copyIn(cache, version)} && ln -s ${binary} ${copyIn(cache, version)}/node`);
  const offline = (cache) =>
    `ATTEMPTS="$PWD/${cache}/attempts" PATH="$PWD/failing:$PATH" XDG_CACHE_HOME="$PWD/${cache}"`;

  for (const [cache, node] of [
    ['from-20', 'node'],
    ['from-24', early],
  ]) {
    test(`${cache}: uses the copy of an earlier release, and attempts the download only once a day`, async () => {
      await addCopy(cache, fallbackVersion, '"$NODE24"');
      await addCopy(cache, '25.0.0', '/bin/false');
      const command = `${offline(cache)} ${node} bin/fleetmq.mjs version`;
      assert.deepEqual(await project.attempt(command), { code: 0, stdout: fallbackVersion, stderr: '' });
      assert.equal(await project.run(`${command} && cat ${cache}/attempts`), `${fallbackVersion}attempt\n`);
    });
  }

  test('does not use a copy that can hang', async () => {
    await addCopy('hanging', earlyVersion, early);
    const { code, stderr } = await project.attempt(`${offline('hanging')} node bin/fleetmq.mjs version`);
    assert.equal(code, 1);
    assert.match(stderr, /could not be downloaded/);
  });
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
