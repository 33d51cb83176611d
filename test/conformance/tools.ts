/** Installs the outside clients that the suites run. */
import { join } from 'node:path';
import { installOnce, run, userCache } from '../../scripts/programs.ts';

export { type RunOptions, run, tryRun } from '../../scripts/programs.ts';

/** Returns a directory of the cache, which `install` fills unless an earlier run finished that. Put versions in `name`. */
export function cached(name: string, install: (directory: string) => Promise<unknown>): Promise<string> {
  return installOnce(join(userCache, 'fleetmq-conformance', name), install);
}

/** Returns a cached directory with a virtual environment, `venv`, that has the given `NAME==VERSION` packages. */
export function pythonPackages(packages: readonly string[]): Promise<string> {
  return cached(packages.join('+').replaceAll('==', '-'), async (cwd) => {
    await run('python3', ['-m', 'venv', 'venv'], { cwd });
    await run('venv/bin/pip', ['install', '--quiet', ...packages], { cwd });
  });
}
