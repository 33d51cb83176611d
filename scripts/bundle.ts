/** What every bundle of the product has in common: readable names, no comments, source maps, and its libraries' licenses. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { type BuildOptions, build, type Plugin } from 'rolldown';
import { licensesOf } from './licenses.ts';
import { root } from './tools.ts';

/** Writes into one flat directory, which several bundles may share, and returns the paths of the modules that it has read. */
export async function bundle(directory: string, options: BuildOptions): Promise<string[]> {
  const read: string[] = [];
  const listModules: Plugin = {
    name: 'list-modules',
    buildEnd() {
      read.push(...this.getModuleIds());
    },
  };
  const { output } = await build({
    cwd: root,
    tsconfig: false,
    checks: { pluginTimings: false, ineffectiveDynamicImport: false },
    // An unresolved import is only a warning, but would fail at run time.
    onLog: (level, log, handle) => handle(level === 'warn' ? 'error' : level, log),
    ...options,
    plugins: [options.plugins, listModules],
    output: {
      dir: directory,
      keepNames: true,
      minifyInternalExports: false,
      comments: { legal: false, jsdoc: false },
      // V8 keeps a file's source in memory, and needs twice as much for it if any character is outside Latin-1.
      minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
      sourcemap: true,
      // Otherwise the paths would depend on where the bundle was built.
      sourcemapPathTransform: (source) => join(directory, source).replace(root, 'fleetmq/').replaceAll('\\', '/'),
      ...options.output,
    },
  });
  const included = output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
  appendFileSync(join(directory, 'licenses.txt'), licensesOf(included));
  return read;
}
