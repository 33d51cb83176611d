/** Exports the contract into an application's directory, and generates Go or Python stubs from it as the manual says. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { execute } from '../../../apps/cli/src/testing/terminal.ts';
import { root } from '../../../scripts/tools.ts';
import { buf, pythonClient } from '../../foreign/toolchains.ts';

/** Runs a program in the application's directory, and returns its stdout. */
export async function runIn(cwd, command, args, env = {}) {
  const { stdout } = await promisify(execFile)(command, args, {
    cwd,
    env: { ...process.env, ...env },
    timeout: 600_000,
  });
  return stdout;
}

async function exportInto(directory) {
  const { code, err } = await execute(['proto', 'export', directory]);
  assert.equal(code, 0, err);
}

/**
 * Makes `directory` the Go module example.com/foreign, whose programs import `example.com/foreign/fleetmq/client`.
 * Returns a function that builds one of its packages, such as `.`, and returns the program's path.
 */
export async function generateGo(directory) {
  for (const name of ['go.mod', 'go.sum']) cpSync(join(root, 'test/foreign/go', name), join(directory, name));
  await exportInto(directory);
  await runIn(directory, buf, ['generate']);
  return async (goPackage) => {
    const program = join(directory, goPackage, 'program');
    await runIn(directory, 'go', ['build', '-buildvcs=false', '-o', program, goPackage]);
    return program;
  };
}

/** Lets the scripts in `directory` import `fleetmq.client`. Returns the path of a Python that has grpcio and grpcio-tools. */
export async function generatePython(directory) {
  await exportInto(directory);
  const { command: python } = pythonClient();
  const [, command] = /# +Python: (.*)/.exec(readFileSync(join(directory, 'buf.gen.yaml'), 'utf8'));
  await runIn(directory, 'sh', ['-c', command], { PATH: [dirname(python), process.env.PATH].join(delimiter) });
  return python;
}
