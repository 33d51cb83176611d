import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { LinkedPath } from './linked-path.ts';

const skip = process.platform === 'win32' && 'needs symbolic links';

test('follows repointed links, outlasts removed ones, and does not hide a lost target', { skip }, async () => {
  using home = fs.mkdtempDisposableSync(join(fs.realpathSync(tmpdir()), 'fleetmq-links-'));
  const at = (path: string) => join(home.path, path);
  const publish = (version: string) => {
    fs.writeFileSync(at(version), '');
    fs.rmSync(at('shared/cert'), { force: true });
    fs.symlinkSync(at(version), at('shared/cert'));
  };
  fs.mkdirSync(at('shared'));
  fs.symlinkSync(at('shared'), at('current'));
  const path = new LinkedPath(at('current/cert'));
  const steps = [
    [() => publish('v1'), 'v1'],
    [() => publish('v2'), 'v2'],
    [() => fs.unlinkSync(at('current')), 'v2'],
    [() => publish('v3'), 'v3'],
    [() => fs.unlinkSync(at('shared/cert')), 'v3'],
    [() => fs.unlinkSync(at('v3')), 'current/cert'],
  ];
  for (const [change, expected] of steps) {
    change();
    assert.equal(await path.locate(), at(expected), String(change));
  }
});
