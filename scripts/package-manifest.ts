/** Turns the package.json of a workspace package, which points at sources, into the one in its archive. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Contents } from './reachable.ts';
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
  readonly engines?: { readonly node: string };
  readonly dependencies?: Dependencies;
  readonly optionalDependencies?: Dependencies;
  /** All of them are optional. */
  readonly peerDependencies?: Dependencies;
}

type Published = Record<string, unknown> & { readonly description: string };
type Dependencies = Readonly<Record<string, string>>;

export function readManifest(directory: string): Manifest {
  return JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as Manifest;
}

/** Fields that are undefined are omitted from the JSON. */
export function publishedManifest({ directory, manifest }: WorkspacePackage, isDual: boolean): Published {
  const { name, description, license, engines, exports, bin, dependencies, optionalDependencies } = manifest;
  // An optional addon may compile for minutes when it is installed, so users opt in by installing it themselves.
  const peers = { ...optionalDependencies, ...manifest.peerDependencies };
  const peerDependencies = Object.keys(peers).length > 0 ? peers : undefined;
  const withoutExtension = (path: string): string => path.slice(0, -'.ts'.length);
  const declarations = Object.entries(exports ?? {}).map(([key, path]) => [
    key === '.' ? 'index' : key.slice('./'.length),
    [`${withoutExtension(path)}.d.ts`],
  ]);
  return {
    name,
    version,
    description: description ?? 'An internal package of FleetMQ, a distributed message log.',
    license,
    type: 'module',
    // The CLI installs its dependencies under Node 20, although it runs them under Node 24.
    engines: engines ?? { node: '>=20' },
    sideEffects: false,
    bin,
    exports: {
      ...mapValues(exports, (path) => conditionsOf(withoutExtension(path), isDual)),
      ...(name === '@fleetmq/gen' && { './proto/*': './proto/*' }),
      './package.json': './package.json',
    },
    // For TypeScript's `moduleResolution: node10`, which ignores `exports`.
    typesVersions: exports && { '*': { ...Object.fromEntries(declarations), 'package.json': ['./package.json'] } },
    dependencies: mapValues(
      dependencies,
      (_, needed) => readManifest(join(directory, 'node_modules', needed)).version ?? version,
    ),
    peerDependencies,
    peerDependenciesMeta: mapValues(peerDependencies, () => ({ optional: true })),
  };
}

function conditionsOf(base: string, isDual: boolean): object {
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

function mapValues<Value>(
  record: Dependencies | undefined,
  map: (value: string, key: string) => Value,
): Record<string, Value> | undefined {
  return record && Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value, key)]));
}
