/** Writes the files that every archive has: its package.json, README and license. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from './tools.ts';

type Dependencies = Readonly<Record<string, string>>;

interface Manifest {
  readonly name: string;
  /** Workspace packages have none, because they share the version of the root package. */
  readonly version?: string;
  readonly description?: string;
  readonly license: string;
  readonly engines?: { readonly node: string };
  readonly dependencies?: Dependencies;
  readonly optionalDependencies?: Dependencies;
  readonly peerDependencies?: Dependencies;
}

/** Relative to the package, and without their extensions. */
export interface EntryFiles {
  readonly types: string;
  readonly esm: string;
  readonly cjs: string;
}

export function readManifest(directory: string): Manifest {
  return JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as Manifest;
}

/** Writes text files by their paths below `target`. */
export function writeFiles(target: string, files: Readonly<Record<string, string>>): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(target, path)), { recursive: true });
    writeFileSync(join(target, path), text);
  }
}

/** Describes the archive of the workspace package in `source`. `fields` are added to its package.json. */
export function writeManifest(source: string, target: string, fields: object): void {
  const { name, description } = readManifest(join(root, source));
  const { version, license, engines } = readManifest(root);
  const manifest = { name, version, description, license, ...registryFields(), type: 'module', engines, ...fields };
  writeFiles(target, { 'package.json': `${JSON.stringify(manifest, null, 2)}\n` });
  cpSync(join(root, source, 'README.md'), join(target, 'README.md'));
  cpSync(join(root, 'LICENSE'), join(target, 'LICENSE'));
}

/** Returns an entry of `exports`. With `module-sync` and `module`, `import` and `require()` load one copy, so `instanceof` holds. */
export function conditionsOf({ types, esm, cjs }: EntryFiles): object {
  return {
    'module-sync': `./${esm}.js`,
    module: `./${esm}.js`,
    import: { types: `./${types}.d.ts`, default: `./${esm}.js` },
    require: { types: `./${types}.d.cts`, default: `./${cjs}.cjs` },
  };
}

/** Returns the fields for peer dependencies, of which only `required` are installed automatically. */
export function peersOf(optional: Dependencies | undefined, required: Dependencies = {}): object {
  const names = Object.keys(optional ?? {});
  return {
    peerDependencies: { ...required, ...optional },
    peerDependenciesMeta: Object.fromEntries(names.map((name) => [name, { optional: true }])),
  };
}

/** What `npm publish` and a package's page on the registry need. GitHub Actions sets both variables. */
export function registryFields(): object {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository } = process.env;
  const fields = {
    keywords: ['fleetmq', 'kafka', 'message-queue', 'job-queue', 'streaming', 'grpc'],
    publishConfig: { access: 'public' },
  };
  if (!server || !repository) return fields;
  const url = `${server}/${repository}`;
  return { ...fields, repository: { type: 'git', url: `git+${url}.git` }, homepage: url, bugs: `${url}/issues` };
}
