import assert from 'node:assert/strict';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { peekStatedLimit } from './memory-settings.ts';

test('the launcher finds the stated limit as the service does, and leaves every problem to the service', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-memory-'));
  const file = join(folder.path, 'server.yaml');
  writeFileSync(file, 'log: { level: debug }\nmemory: { limit-bytes: 300 MiB }\n');
  const variable = { FLEETMQ_MEMORY_LIMIT_BYTES: '400Mi', FLEETMQ_LOG_LEVEL: 'warn' };
  for (const [argv, environment, expectedMiB] of [
    [['--log.level', 'warn'], {}, undefined],
    [['--config', file], {}, 300],
    [[], { FLEETMQ_CONFIG: file }, 300],
    [[`--config=${file}`], variable, 400],
    [['--stop-with-stdin', '--memory.limit-bytes', '1GiB', '--config', file], variable, 1_024],
    [['--config', '/dev/stdin'], variable, 400],
    [['--memory.limit-bytes=512'], {}, undefined],
    [['--config'], {}, undefined],
    [['--config', join(folder.path, 'absent.yaml')], {}, undefined],
  ]) {
    assert.equal(peekStatedLimit(argv, environment), expectedMiB && expectedMiB * 2 ** 20, argv.join(' '));
  }
});
