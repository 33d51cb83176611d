/** Lists the packages that users install, and builds their contents: JavaScript and declarations, without tests. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { transform } from 'esbuild';
import { buildConsole } from './build-console.ts';
import { buildManual } from './build-manual.ts';
import { ClientContents, clientName } from './package-client.ts';
import { publishedManifest, readManifest, readModule, testkitName, type WorkspacePackage } from './package-manifest.ts';
import { assetFiles, contractFiles, reachableFiles, withExtension } from './reachable.ts';
import { shimCommand } from './shim-command.ts';
import { root } from './tools.ts';

const clientPackages = withDependencies(clientName);

/** These also get a CommonJS build, for Jest and other loaders that cannot `require()` an ES module. */
const dualPackages = withDependencies('@fleetmq/nestjs');

/** Applications bundle these, also for browsers, so their syntax stays at the level of Safari 16. */
const bundledPackages = [clientName, '@fleetmq/gen', '@fleetmq/nestjs'];

/**
 * The test kit's main entry point, for `import` too. An old Node cannot parse the servers, so they are loaded only after the
 * check. They have no CommonJS build, so Node itself must load them.
 */
const testkitLoader = `const message = require('@fleetmq/shared/supported-node').oldNodeMessage();
if (message !== undefined) throw new Error(message);
// Jest replaces require(), createRequire() and process with versions that cannot load an ES module.
const { createRequire } = require('node:vm').runInThisContext('process').getBuiltinModule('node:module');
module.exports = createRequire(__filename)('./unchecked.js');
`;

/** Returns the named packages and the workspace packages that they depend on. */
export function withDependencies(...names: string[]): WorkspacePackage[] {
  const all = globSync(['gen/package.json', '{packages,services,apps}/*/package.json'], { cwd: root })
    .map((path) => join(root, dirname(path)))
    .map((directory) => ({ directory, manifest: readManifest(directory) }));
  const found = new Set(all.filter(({ manifest }) => names.includes(manifest.name)));
  for (const { manifest } of found) {
    for (const other of all) if (other.manifest.name in (manifest.dependencies ?? {})) found.add(other);
  }
  return [...found];
}

/** The command, the test kit and every package that they need. */
export const shippedPackages: readonly WorkspacePackage[] = withDependencies('@fleetmq/cli', testkitName);

/** The packages for frameworks. Each has an archive, but is not part of the `fleetmq` package. */
export const integrations: readonly WorkspacePackage[] = dualPackages.filter(
  ({ manifest }) => manifest.name === '@fleetmq/nestjs',
);

/** Compiles the shipped packages and `others`, and writes each into `modules` under its name. `npm run check` checks their types. */
export async function buildPackages(modules: string, others: readonly WorkspacePackage[] = []): Promise<void> {
  const projects = ['apps/cli', 'packages/testkit'];
  tsc('-b', '--noCheck', ...projects, ...others.map(({ directory }) => directory));
  await buildConsole();
  await buildManual();
  const client = new ClientContents(clientPackages);
  const packages = [...shippedPackages, ...others];
  await Promise.all(packages.map((entry) => writePackage(entry, join(modules, entry.manifest.name), client)));
}

/** Returns the compiler's output. */
export function tsc(...args: string[]): string {
  return execFileSync(process.execPath, ['node_modules/typescript/bin/tsc', ...args], { cwd: root, encoding: 'utf8' });
}

/** Runs npm in a directory and returns its stdout. */
export function npm(cwd: string, ...args: string[]): string {
  return execFileSync(...shimCommand('npm', args, { cwd, encoding: 'utf8' as const }));
}

/** No ECMAScript target has the types of `await using` yet, so a declaration that uses them must ask for them. */
function withLibraries(declaration: string): string {
  if (!/\b(Async)?Disposable(Stack)?\b|Symbol\.(asyncDispose|dispose)/.test(declaration)) return declaration;
  return `/// <reference lib="esnext.disposable" />\n${declaration}`;
}

async function writePackage(entry: WorkspacePackage, target: string, client: ClientContents): Promise<void> {
  const { directory, manifest } = entry;
  const isDual = dualPackages.some((other) => other.directory === directory);
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(target, path)), { recursive: true });
    writeFileSync(join(target, path), text);
  };
  const writeModule = async (path: string, source: string, declaration: string): Promise<void> => {
    for (const [format, extension] of Object.entries(isDual ? { esm: 'js', cjs: 'cjs' } : { esm: 'js' })) {
      const { code } = await transform(source, {
        loader: 'ts',
        target: bundledPackages.includes(manifest.name) ? 'es2022' : 'node26.8',
        sourcefile: path,
        ...(format === 'cjs' && { format, platform: 'node', supported: { 'dynamic-import': false } }),
      });
      write(path.replace(/ts$/, extension), withExtension(code, extension));
      write(
        path.replace(/ts$/, `d.${extension.replace('js', 'ts')}`),
        withExtension(withLibraries(declaration), extension),
      );
    }
  };

  let needs = client.libraries;
  if (manifest.name === clientName) {
    for (const [path, { owner, file }] of client.modules) {
      const { source, declaration } = readModule(owner, file);
      if (file.endsWith('.cjs')) write(path, source);
      else await writeModule(path, client.link(path, source), client.link(path, declaration));
    }
  } else {
    const declared = Object.keys({ ...manifest.dependencies, ...manifest.optionalDependencies });
    needs = new Map(declared.map((name) => [name, entry]));
    for (const file of reachableFiles(directory, manifest)) {
      const reexport = client.reexportOf({ owner: entry, file });
      if (reexport !== undefined) {
        needs.set(clientName, entry);
        await writeModule(file, reexport, reexport);
      } else if (file.endsWith('.ts')) {
        const { source, declaration } = readModule(entry, file);
        await writeModule(file, source, declaration);
      } else write(file, withExtension(readFileSync(join(directory, file), 'utf8'), 'js'));
    }
  }

  if (manifest.name === testkitName) {
    const names = Object.keys(await import(testkitName));
    renameSync(join(target, 'src/index.js'), join(target, 'src/unchecked.js'));
    write('src/index.js', `import testkit from './index.cjs';\nexport const { ${names.join(', ')} } = testkit;\n`);
    write('src/index.cjs', testkitLoader);
    write('src/index.d.cts', "export * from './index.js';\n");
  }
  for (const file of assetFiles(directory, manifest)) cpSync(join(directory, file), join(target, file));
  const contract = manifest.name === '@fleetmq/gen' ? globSync(contractFiles, { cwd: root }) : [];
  for (const file of ['LICENSE', ...contract]) cpSync(join(root, file), join(target, file));
  const published = publishedManifest(entry, needs, isDual);
  write('package.json', `${JSON.stringify(published, null, 2)}\n`);
  // A README with another title describes the package's internals, and its links work only in the repository.
  const title = `# ${manifest.name}\n`;
  const path = join(directory, 'README.md');
  const readme = existsSync(path) ? readFileSync(path, 'utf8') : '';
  write('README.md', readme.startsWith(title) ? readme : `${title}\n${published.description}\n`);
}
