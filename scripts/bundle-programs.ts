/**
 * Bundles the code that runs only in Node: the command, the services and the test kit. The archives, the image, a clone and the
 * tests all start from such bundles. What the sources load with `import()` gets its own file, so a process reads only what it uses.
 *
 * The sources locate other files through `import.meta`, which this rewrites:
 *
 * - `new URL('./child.ts', import.meta.url)` and a service's `main` name another program, which is bundled too.
 * - Any other use keeps its path in the workspace, below a `home` directory that has the assets and addons.
 */
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import type { BuildOptions, Plugin } from 'rolldown';
import { bundle } from './bundle.ts';
import { root } from './tools.ts';

/** Source files, by the name of their bundle. */
type Programs = Readonly<Record<string, string>>;

export const services: Programs = {
  controller: 'services/controller/src/main.ts',
  broker: 'services/broker/src/main.ts',
  gateway: 'services/gateway/src/main.ts',
};
const servers: Programs = { ...services, server: 'apps/cli/src/server/main.ts' };
const command: Programs = { fleetmq: 'apps/cli/src/main.ts' };
export const commandAndServers: Programs = { ...command, ...servers };
export const testkit: Programs = { testkit: 'packages/testkit/src/index.ts' };

/** The test kit imports the client under this name, so that each archive's manifest decides which copy that is. */
export const linkedClient = '#client';

export interface Destination {
  /** Receives `NAME.js` for each program. */
  readonly directory: string;
  readonly home: string;
}

/**
 * Bundles the command, the servers that it starts, and `others`. Returns the workspace's files that it has read.
 *
 * The command has a separate build, because its many lazy actions would split the code that it shares with the servers into a hundred files.
 */
export async function bundleCommand(destination: Destination, others: Programs = {}): Promise<string[]> {
  const groups = [
    { name: 'grammar', test: /cli.src.program\.ts$|packages.shared.src/, priority: 1 },
    { name: 'client', test: /client.src.node\.ts$/ },
  ];
  const ofCommand = await bundlePrograms(command, destination, { codeSplitting: { groups } });
  const ofServers = await bundlePrograms({ ...servers, ...others }, destination);
  return [...ofCommand, ...ofServers];
}

export async function bundlePrograms(
  programs: Programs,
  destination: Destination,
  output: BuildOptions['output'] = {},
): Promise<string[]> {
  const modules = await bundle(destination.directory, {
    input: programs,
    platform: 'node',
    plugins: [relocate(destination), enableCompileCache, requireLazyBuiltins, linkClient],
    // The sources would triple the size of the maps.
    output: { ...output, sourcemapExcludeSources: true },
  });
  const sources = modules.filter((path) => path.startsWith(root) && !path.includes('node_modules'));
  return sources.map((path) => relative(root, path));
}

/**
 * The cache covers only the modules that are loaded after the call, so each `main.ts` gets a small module in front of it. Node's
 * default directory is below /tmp, where another user could plant code, so the cache is in the user's own directory.
 */
const enableCompileCache: Plugin = {
  name: 'enable-compile-cache',
  resolveId: {
    filter: { id: /main\.ts$/ },
    handler: (path, _importer, { isEntry }) => (isEntry ? `\0start:${resolve(root, path)}` : undefined),
  },
  load: {
    filter: { id: /^\0start:/ },
    handler: (id) => `import { enableCompileCache } from 'node:module';
      const { NODE_COMPILE_CACHE, XDG_CACHE_HOME, HOME } = process.env;
      const caches = XDG_CACHE_HOME || (HOME && HOME + '/.cache');
      if (caches && !NODE_COMPILE_CACHE) enableCompileCache(caches + '/fleetmq/compiled');
      await import(${JSON.stringify(id.slice('\0start:'.length))});`,
  },
};

/** An `import` of a built-in module runs all its getters, whereas `require()` does not. Those of node:http load Node's whole `fetch`. */
const requireLazyBuiltins: Plugin = {
  name: 'require-lazy-builtins',
  resolveId: {
    filter: { id: /^(node:)?(http|process)$/ },
    handler: (name, _importer, { kind }) =>
      kind === 'require-call' ? undefined : `\0builtin:${name.replace('node:', '')}.cjs`,
  },
  load: {
    filter: { id: /^\0builtin:/ },
    handler: (id) => `module.exports = require('node:${id.slice('\0builtin:'.length, -'.cjs'.length)}');`,
  },
};

const linkClient: Plugin = {
  name: 'link-client',
  resolveId: {
    filter: { id: /^@fleetmq\/client\/node$/ },
    handler: (_name, importer) =>
      importer?.startsWith(join(root, 'packages', 'testkit')) ? { id: linkedClient, external: true } : undefined,
  },
};

const programUrl = /new URL\('(\.[^']+\.ts)', import\.meta\.url\)/g;
const serviceUrl = /import\.meta\.resolve\(`@fleetmq\/(\$\{\w+\})\/main`\)/g;

function relocate({ directory, home }: Destination): Plugin {
  const names = new Map(Object.entries(commandAndServers).map(([name, path]) => [join(root, path), name]));
  const urlAtHome = (file: string): string => {
    const path = relative(directory, join(home, relative(root, file))).replaceAll(sep, '/');
    return `new URL(${JSON.stringify(path)}, import.meta.url).href`;
  };
  return {
    name: 'relocate',
    transform: {
      filter: { id: /\.ts$/, code: 'import.meta' },
      handler(source, file) {
        const bundledUrl = (id: string): string => {
          if (names.has(id)) return `import.meta.resolve('./${names.get(id)}.js')`;
          // The name has no hash, so that a running server still finds its workers after its files have been upgraded.
          const fileName = `${relative(root, id).split(sep)[1]}-${basename(id, '.ts')}.js`;
          return `import.meta.ROLLDOWN_FILE_URL_${this.emitFile({ type: 'chunk', id, fileName })}`;
        };
        const code = source
          .replace(programUrl, (_, path) => `new URL(${bundledUrl(join(dirname(file), path))})`)
          .replace(serviceUrl, (_, role) => `import.meta.resolve(\`./${role}.js\`)`)
          .replaceAll('import.meta.url', () => urlAtHome(file));
        // No line has moved, so the source map stays correct.
        return { code, map: null };
      },
    },
  };
}
