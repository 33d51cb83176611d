import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempDisposableSync, realpathSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { describe, test } from 'node:test';
import { workspaceNode } from './workspace-node.mjs';

/** Returns an empty node_modules, and replaces npm with a shell script. */
function workspace(t, npm) {
  const { path, remove } = mkdtempDisposableSync(join(realpathSync(tmpdir()), 'fleetmq-node-'));
  const { PATH } = process.env;
  writeFileSync(join(path, 'npm'), `#!/bin/sh\n${npm}`, { mode: 0o755 });
  process.env.PATH = path + delimiter + PATH;
  t.after(() => {
    process.env.PATH = PATH;
    remove();
  });
  return join(path, 'node_modules');
}

const installsNodeThatExits = (code) => `
  bin=node_modules/$(cut -d'"' -f4 package.json)/bin
  mkdir -p $bin && printf '#!/bin/sh\\nexit ${code}' >$bin/node && chmod +x $bin/node`;
const running = (node, execPath = '/usr/bin/node') => ({ execPath, versions: { node } });

describe('the Node of the workspace', { skip: process.platform === 'win32' && 'needs a POSIX shell' }, () => {
  test("is the machine's own if that is recent, even where nothing can be downloaded", (t) => {
    const modules = workspace(t, 'exit 1');
    for (const version of ['24.21.0', '24.100.0', '26.8.0-alpha.0.0.0', '26.8.1', '26.15.1', '27.0.0']) {
      assert.equal(workspaceNode(modules, running(version)), '/usr/bin/node');
    }
    assert.ok(!existsSync(modules));
  });

  test('is the pinned one, linked into .bin, under an old Node or an earlier download', (t) => {
    const modules = workspace(t, installsNodeThatExits(0));
    const old = ['20.20.2', '22.30.0', '24.9.0', '24.20.0', '25.0.0', '25.9.0', '25.30.0', '26.0.0', '26.7.9'];
    for (const current of [...old.map((node) => running(node)), running('24.22.0', join(modules, 'old', 'node'))]) {
      assert.equal(workspaceNode(modules, current), realpathSync(join(modules, '.bin', 'node')));
    }
  });

  test('is Node 24 where the pinned one does not run, as on a Linux without libatomic', (t) => {
    const npm = `${installsNodeThatExits(127)}
      if grep -q '"24 - ' package.json; then printf '#!/bin/sh\\necho 24' >$bin/node; fi`;
    const binary = workspaceNode(workspace(t, npm), running('20.20.2'));
    assert.equal(execFileSync(binary, { encoding: 'utf8' }), '24\n');
  });

  test('must be installed by the user if the download does not run, as on Alpine', (t) => {
    const modules = workspace(t, installsNodeThatExits(127));
    assert.throws(
      () => workspaceNode(modules, running('22.0.0')),
      /does not run on this system\); install Node 24\.21\.0 or later$/,
    );
    assert.throws(() => workspaceNode(modules, running('25.9.0')), /install Node 26\.8\.0 or later$/);
    assert.ok(!existsSync(join(modules, '.bin', 'node')));
  });
});
