/** What every bundle of the product has in common: readable names, no comments, source maps, and its libraries' licenses. */
import { join } from 'node:path';
import { type BuildOptions, build, type Plugin } from 'rolldown';
import { licensesOf } from './licenses.ts';
import { root } from './tools.ts';

const licenses: Plugin = {
  name: 'licenses',
  generateBundle(_options, files) {
    const modules = Object.values(files).flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
    this.emitFile({ type: 'asset', fileName: 'licenses.txt', source: licensesOf(modules) });
  },
};

/** Writes the bundle into one flat directory. A warning fails the build, because the result would fail at run time. */
export async function bundle(directory: string, options: BuildOptions): Promise<void> {
  await build({
    cwd: root,
    tsconfig: false,
    checks: { pluginTimings: false, ineffectiveDynamicImport: false },
    onLog: (level, log, handle) => handle(level === 'warn' ? 'error' : level, log),
    ...options,
    plugins: [options.plugins, licenses],
    output: {
      dir: directory,
      keepNames: true,
      minifyInternalExports: false,
      comments: { legal: false, jsdoc: false },
      sourcemap: true,
      // Otherwise the paths would depend on where the bundle was built.
      sourcemapPathTransform: (source) => join(directory, source).replace(root, 'fleetmq/').replaceAll('\\', '/'),
      ...options.output,
    },
  });
}
