/** Makes the programs that tests start hundreds of times run from their bundles, as they do for users. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { buildPrograms } from './build-programs.ts';
import { commandAndServers } from './bundle-programs.ts';
import { writeFiles } from './package-manifest.ts';
import { programsDirectory } from './workspace.ts';

/** Writes the module that `test-loader.mjs` runs in place of each entry file, at that file's path below `directory`. */
export async function useBundles(directory: string): Promise<void> {
  await buildPrograms();
  for (const [name, source] of Object.entries(commandAndServers)) {
    const bundle = pathToFileURL(join(programsDirectory, `${name}.js`));
    writeFiles(directory, { [source]: `import ${JSON.stringify(bundle)};\n` });
  }
}

/** The flag that makes a process load `test-loader.mjs`, with the bundles in `directory`. */
export function loaderFlag(directory: string): string {
  const loader = new URL('./test-loader.mjs', import.meta.url);
  loader.searchParams.set('directory', directory);
  return `--import=${loader}`;
}
