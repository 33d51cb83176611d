import assert from 'node:assert/strict';
import { test } from 'node:test';
import { execute } from '../testing/terminal.ts';
import { heapFlags, server } from './server.ts';

test('the heap grows only under a small memory limit, and only if the operator has not sized it', () => {
  const flagsAt = (limitMiB, nodeOptions) => heapFlags(nodeOptions, limitMiB * 2 ** 20).join();
  assert.deepEqual(
    [flagsAt(256), flagsAt(512), flagsAt(1_024), flagsAt(4_096), flagsAt(512, '--max_old_space_size=300')],
    ['', '--max-old-space-size=384', '--max-old-space-size=704', '', ''],
  );
});

test('the heap follows a limit that Node does not see, as it would follow one that Node sees', () => {
  const flags = [256, 512, 3_072, 65_536].flatMap((limitMiB) => heapFlags('', limitMiB * 2 ** 20, false));
  assert.deepEqual(
    flags,
    [256, 384, 1_536, 4_096].map((heapMiB) => `--max-old-space-size=${heapMiB}`),
  );
  assert.deepEqual(heapFlags('', undefined, false), []);
});

test("a stated limit sizes the service's heap and allocator, and chooses its compilers", {
  skip: process.platform === 'win32' && 'has no execve',
}, async (t) => {
  const { mock } = t.mock.method(process, 'execve', () => undefined);
  await server({ env: {}, interrupted: new AbortController().signal }, ['--memory.limit-bytes', '256MiB'], {});
  const [, args, variables] = mock.calls[0].arguments;
  const sizes = args.filter((flag) => flag.startsWith('--max-'));
  assert.deepEqual(sizes, ['--max-semi-space-size=2', '--max-old-space-size=256']);
  assert.equal(variables.MALLOC_ARENA_MAX, '2');
  assert.ok(args.includes('--no-sparkplug'));
  assert.ok(args.includes('--no-incremental-marking'));

  await server({ env: {}, interrupted: new AbortController().signal }, ['--memory.limit-bytes', '512MiB'], {});
  const [, largerArgs] = mock.calls[1].arguments;
  assert.ok(!largerArgs.includes('--no-sparkplug'));
});

test('--port becomes the setting listen.client.port', {
  skip: process.platform === 'win32' && 'has no execve',
}, async (t) => {
  const { mock } = t.mock.method(process, 'execve', () => undefined);
  await execute(['server', '--log.level', 'debug', '--port', '8600', '--check-config']);
  const [, args] = mock.calls[0].arguments;
  assert.deepEqual(args.slice(-4), ['--listen.client.port=8600', '--log.level', 'debug', '--check-config']);
});
