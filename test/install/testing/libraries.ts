import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { installOnce, run } from '../../../scripts/programs.ts';

/** Creates a project with these npm packages in `directory`, unless an earlier run has. `args` may include npm's flags. */
export async function installLibraries(directory: string, args: readonly string[], manifest = {}): Promise<void> {
  const install = (cwd: string) => {
    writeFileSync(join(cwd, 'package.json'), JSON.stringify(manifest));
    return run('npm', ['install', '--no-audit', '--loglevel=error', ...args], { cwd });
  };
  await installOnce(directory, install, args.join(' '));
}
