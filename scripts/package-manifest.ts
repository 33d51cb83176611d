/** Reads workspace packages, and turns a package.json that points at sources into the one in the package's archive. */
import { existsSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { type Contents, defaultFileOf, type ExportTarget } from './reachable.ts';
import { root } from './tools.ts';
import { version } from './version.ts';

export interface WorkspacePackage {
  readonly directory: string;
  readonly manifest: Manifest;
}

interface Manifest extends Contents {
  readonly name: string;
  /** Workspace packages have none, because they share the version of the root package. */
  readonly version?: string;
  readonly description?: string;
  readonly license: string;
  /** Every archive takes this from the root package. */
  readonly engines?: { readonly node: string };
  readonly dependencies?: Dependencies;
  readonly optionalDependencies?: Dependencies;
  /** In a workspace package, all of them are optional. */
  readonly peerDependencies?: Dependencies;
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
}

type Published = Record<string, unknown> & { readonly description: string };
type Dependencies = Readonly<Record<string, string>>;

export const testkitName = '@fleetmq/testkit';

export function readManifest(directory: string): Manifest {
  return JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as Manifest;
}

/** Returns a TypeScript file and its declarations, which `tsc -b` writes to dist/types next to each tsconfig.json. */
export function readModule({ directory }: WorkspacePackage, file: string): { source: string; declaration: string } {
  const source = readFileSync(join(directory, file), 'utf8');
  // Only the version check is CommonJS, and no published declaration refers to it.
  if (file.endsWith('.cjs')) return { source, declaration: '' };
  const [top = '', ...rest] = join(file.replace(/ts$/, 'd.ts')).split(sep);
  const candidates = [join(directory, 'dist/types', top, ...rest), join(directory, top, 'dist/types', ...rest)];
  const path = candidates.findLast(existsSync);
  if (path === undefined) throw new Error(`${join(directory, file)} ships, but no tsconfig.json includes it`);
  return { source, declaration: readFileSync(path, 'utf8') };
}

/**
 * `needs` has the packages that the archive loads, each with the workspace package that declares it.
 * Fields that are undefined are omitted from the JSON.
 */
export function publishedManifest(
  { manifest }: WorkspacePackage,
  needs: ReadonlyMap<string, WorkspacePackage>,
  isDual: boolean,
): Published {
  const { name, description, license, bin } = manifest;
  const exports =
    name === '@fleetmq/client' ? { ...manifest.exports, './internal/*': './internal/*.ts' } : manifest.exports;
  const dependencies: Record<string, string> = {};
  const siblings: Record<string, string> = {};
  const optional: Record<string, string> = { ...manifest.peerDependencies };
  for (const [needed, { directory, manifest: declaring }] of needs) {
    const addon = declaring.optionalDependencies?.[needed];
    // An optional addon may compile for minutes when it is installed, so users opt in by installing it themselves.
    if (addon !== undefined) optional[needed] = addon;
    // As a peer, it is taken from the archives that are installed together. pnpm would look for a dependency in the registry.
    else if (needed.startsWith('@fleetmq/')) siblings[needed] = version;
    else dependencies[needed] = readManifest(join(directory, 'node_modules', needed)).version as string;
  }
  const hasCommonJs = (key: string): boolean => isDual || (name === testkitName && key === '.');
  const typed = Object.entries(exports ?? {}).filter(([, target]) => defaultFileOf(target).endsWith('.ts'));
  const declarations = typed.map(([key, target]) => [
    key === '.' ? 'index' : key.slice('./'.length),
    [`${withoutExtension(defaultFileOf(target))}.d.ts`],
  ]);
  return {
    name,
    version,
    description: description ?? 'An internal package of FleetMQ, a distributed message log.',
    license,
    ...registryFields(),
    type: 'module',
    engines: readManifest(root).engines,
    sideEffects: false,
    bin,
    exports: {
      ...mapValues(exports, (target, key) => conditionsOf(target, hasCommonJs(key))),
      ...(name === '@fleetmq/gen' && { './proto/*': './proto/*' }),
      './package.json': './package.json',
    },
    // For TypeScript's `moduleResolution: node10`, which ignores `exports`.
    typesVersions: exports && { '*': { ...Object.fromEntries(declarations), 'package.json': ['./package.json'] } },
    dependencies,
    peerDependencies: { ...siblings, ...optional },
    peerDependenciesMeta: mapValues(optional, () => ({ optional: true })),
  };
}

/** The manifest of the `fleetmq` archive: the root package without its scripts, which need the repository. */
export function selfContainedManifest(): object {
  return { ...readManifest(root), ...registryFields(), private: undefined, scripts: undefined };
}

/** What `npm publish` and a package's page on the registry need. GitHub Actions sets both variables. */
function registryFields(): object {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository } = process.env;
  const fields = {
    keywords: ['fleetmq', 'kafka', 'message-queue', 'job-queue', 'streaming', 'grpc'],
    publishConfig: { access: 'public' },
  };
  if (!server || !repository) return fields;
  const url = `${server}/${repository}`;
  return { ...fields, repository: { type: 'git', url: `git+${url}.git` }, homepage: url, bugs: `${url}/issues` };
}

function withoutExtension(path: string): string {
  return path.slice(0, -'.ts'.length);
}

function conditionsOf(target: ExportTarget, isDual: boolean): object | string {
  if (typeof target !== 'string') {
    return { node: conditionsOf(target.node, isDual), default: conditionsOf(target.default, isDual) };
  }
  if (target.endsWith('.cjs')) return target;
  const base = withoutExtension(target);
  const esm = { types: `${base}.d.ts`, default: `${base}.js` };
  if (!isDual) return esm;
  // With `module-sync` and `module`, Node and bundlers load one copy for `import` and `require()`, so `instanceof` holds.
  return {
    'module-sync': esm.default,
    module: esm.default,
    import: esm,
    require: { types: `${base}.d.cts`, default: `${base}.cjs` },
  };
}

function mapValues<Given, Value>(
  record: Readonly<Record<string, Given>> | undefined,
  map: (value: Given, key: string) => Value,
): Record<string, Value> | undefined {
  return record && Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value, key)]));
}
