/**
 * Finds out how a user's buf configuration treats the directory of an export. It only reads that configuration.
 * Sources: https://buf.build/docs/configuration/v2/buf-yaml, and the pages for v1's buf.yaml and buf.work.yaml.
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, isAbsolute, join, relative, sep } from 'node:path';
import { parse } from 'yaml';
import { z } from 'zod';

export type BufLayout =
  /** No configuration applies to the directory. */
  | { readonly kind: 'independent' }
  /** A module compiles the exported files. `pathInModule` leads from its root to the directory, and is empty for the root itself. */
  | { readonly kind: 'member'; readonly config: string; readonly pathInModule: string }
  /** A module excludes the directory. buf accepts it as an input only if it has a buf.yaml of its own. */
  | { readonly kind: 'excluded' }
  /** The configuration leaves out the exported files, but applies to their directory, so a buf.yaml there would replace it. */
  | { readonly kind: 'shared' }
  /** buf cannot read this configuration either. */
  | { readonly kind: 'invalid'; readonly config: string; readonly reason: string };

/** The buf.yaml of an `excluded` directory. */
export const ownBufConfig: string = `# Lets buf generate run in this directory, which the project's buf.yaml excludes.
version: v2
`;

const paths = z.array(z.string()).nullish();
const configSchema = z.object({
  modules: z.array(z.object({ path: z.string().nullish(), includes: paths, excludes: paths })).nullish(),
  build: z.object({ roots: paths, excludes: paths }).nullish(),
  directories: paths,
});

/** All paths are absolute. */
interface BufModule {
  readonly root: string;
  readonly includes: readonly string[];
  readonly excludes: readonly string[];
}

/** `directory` is absolute, and need not exist. */
export function bufLayoutOf(directory: string): BufLayout {
  const config = nearestConfig(directory);
  if (config === undefined) return { kind: 'independent' };
  let modules: BufModule[];
  try {
    modules = readModules(config);
  } catch (error) {
    const reason = error instanceof z.ZodError ? z.prettifyError(error) : (error as Error).message;
    return { kind: 'invalid', config, reason: reason.replace(/\s+/g, ' ') };
  }
  const owner = modules.find((module) => compiles(module, join(directory, 'fleetmq')));
  if (owner !== undefined)
    return { kind: 'member', config, pathInModule: relative(owner.root, directory).replaceAll(sep, '/') };
  const hasProjectFiles = (module: BufModule): boolean =>
    compiles(module, directory) || module.includes.some((path) => contains(directory, path));
  if (dirname(config) === directory || modules.some(hasProjectFiles)) return { kind: 'shared' };
  return { kind: modules.some(({ root }) => contains(root, directory)) ? 'excluded' : 'independent' };
}

function nearestConfig(directory: string): string | undefined {
  for (const name of ['buf.yaml', 'buf.work.yaml']) {
    const file = join(directory, name);
    if (existsSync(file) && !isOwnConfig(file)) return file;
  }
  return dirname(directory) === directory ? undefined : nearestConfig(dirname(directory));
}

function isOwnConfig(file: string): boolean {
  try {
    return readFileSync(file, 'utf8') === ownBufConfig;
  } catch {
    return false; // `readModules` reports the error.
  }
}

function readModules(config: string): BufModule[] {
  const { modules, build, directories } = configSchema.parse(parse(readFileSync(config, 'utf8')) ?? {});
  const absolute = (path: string): string => join(dirname(config), path, '.');
  const roots = directories ?? build?.roots ?? ['.'];
  const declared = modules?.length ? modules : roots.map((path) => ({ path, includes: [], excludes: build?.excludes }));
  return declared.map(({ path, includes, excludes }) => {
    const root = absolute(path ?? '.');
    return {
      root,
      includes: includes?.length ? includes.map(absolute) : [root],
      excludes: (excludes ?? []).map(absolute),
    };
  });
}

function compiles({ includes, excludes }: BufModule, path: string): boolean {
  const isAbove = (ancestor: string): boolean => contains(ancestor, path);
  return includes.some(isAbove) && !excludes.some(isAbove);
}

function contains(ancestor: string, path: string): boolean {
  const way = relative(ancestor, path);
  return way.split(sep)[0] !== '..' && !isAbsolute(way);
}
