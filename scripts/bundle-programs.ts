/**
 * Bundles the code that runs only in Node: the command, the services and the test kit. The archives, the image, a clone and the
 * tests all start from such a bundle. What the sources load with `import()` gets its own file, so a process reads only what it uses.
 *
 * The sources locate other files through `import.meta`, which this rewrites:
 *
 * - `new URL('./child.ts', import.meta.url)` and a service's `main` name another program, which is bundled too.
 * - Any other use keeps its path in the workspace, below a `home` directory that has the assets and addons.
 */
import { dirname, join, relative, resolve, sep } from 'node:path';
import type { Plugin } from 'rolldown';
import { bundle } from './bundle.ts';
import { root } from './tools.ts';

/** The source file of each service, by the name of its bundle. */
export const services = {
  controller: 'services/controller/src/main.ts',
  broker: 'services/broker/src/main.ts',
  gateway: 'services/gateway/src/main.ts',
} as const;

export const commandPrograms = {
  ...services,
  fleetmq: 'apps/cli/src/main.ts',
  server: 'apps/cli/src/server/main.ts',
} as const;

export const testkitPrograms = { ...services, testkit: 'packages/testkit/src/index.ts' } as const;

/** The test kit imports the client under this name, so that each archive's manifest decides which copy that is. */
export const linkedClient = '#client';

const programUrl = /new URL\('(\.[^']+\.ts)', import\.meta\.url\)/g;
const serviceUrl = /import\.meta\.resolve\(`@fleetmq\/(\$\{\w+\})\/main`\)/g;

/** Writes `NAME.js` into `directory` for each program. Returns the workspace's files that it has read. */
export async function bundlePrograms(
  programs: Readonly<Record<string, string>>,
  directory: string,
  home: string,
): Promise<string[]> {
  const inputs: string[] = [];
  const listInputs: Plugin = {
    name: 'list-inputs',
    buildEnd() {
      inputs.push(...this.getModuleIds());
    },
  };
  await bundle(directory, {
    input: programs,
    platform: 'node',
    external: [linkedClient],
    plugins: [relocate(directory, home), enableCompileCache, linkClient, listInputs],
    // The sources would triple the size of the maps.
    output: { sourcemapExcludeSources: true },
  });
  const sources = inputs.filter((path) => path.startsWith(root) && !path.includes('node_modules'));
  return sources.map((path) => relative(root, path));
}

/** The cache covers only the modules that are loaded after the call, so each `main.ts` gets a small module in front of it. */
const enableCompileCache: Plugin = {
  name: 'enable-compile-cache',
  resolveId: {
    filter: { id: /main\.ts$/ },
    handler: (path, _importer, { isEntry }) => (isEntry ? `\0start:${resolve(root, path)}` : undefined),
  },
  load: {
    filter: { id: /^\0start:/ },
    handler: (id) => `import { enableCompileCache } from 'node:module';
      enableCompileCache();
      await import(${JSON.stringify(id.slice('\0start:'.length))});`,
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

function relocate(directory: string, home: string): Plugin {
  const urlAtHome = (file: string): string => {
    const path = relative(directory, join(home, relative(root, file))).replaceAll(sep, '/');
    return `new URL(${JSON.stringify(path)}, import.meta.url).href`;
  };
  return {
    name: 'relocate',
    transform: {
      filter: { id: /\.ts$/, code: 'import.meta' },
      handler(source, file) {
        const bundledUrl = (path: string): string =>
          `new URL(import.meta.ROLLDOWN_FILE_URL_${this.emitFile({ type: 'chunk', id: join(dirname(file), path) })})`;
        const code = source
          .replace(programUrl, (_, path) => bundledUrl(path))
          .replaceAll('import.meta.url', () => urlAtHome(file))
          .replace(serviceUrl, (_, role) => `import.meta.resolve(\`./${role}.js\`)`);
        // No line has moved, so the source map stays correct.
        return { code, map: null };
      },
    },
  };
}
