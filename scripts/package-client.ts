/**
 * Builds the packages that applications import and bundle: `@fleetmq/client` and `@fleetmq/nestjs`. Their syntax stays at ES2022,
 * which Safari 16 runs. Each has a CommonJS build too, for Jest and other loaders that cannot `require()` an ES module.
 *
 * The client's `node/` contains the protobuf library, because loading its many modules would double the time of the import. Its
 * `web/` imports that library instead, so that a page which uses protobuf itself downloads only one copy.
 */
import { basename, join } from 'node:path';
import type { BuildOptions, OutputOptions } from 'rolldown';
import { bundle } from './bundle.ts';
import { bundleTypes } from './bundle-types.ts';
import { clientLibraries, versionsOf } from './package-libraries.ts';
import { conditionsOf, peersOf, readManifest, writeManifest } from './package-manifest.ts';
import { root } from './tools.ts';
import { version } from './version.ts';

/** The client's public entry points besides its root. The others in its package.json serve only the workspace. */
export const clientEntries: readonly string[] = ['node', 'web', 'page', 'tracing', 'outbox'];

/** A page's bundler drops whole files best, so these get files of their own, and importing an error does not add the client. */
const errorModules = [
  'consumer/non-retriable-error',
  'consumer/unreadable',
  'load/load-error',
  'query/shape',
  'queues/job',
  'tables/invalid-record',
];

/** Node loads a few large files faster than forty small ones. The parts that load on first use keep their own files. */
const groups = [
  { name: 'page-client', test: /client.src.page.page\.ts$/, priority: 1 },
  { name: 'full-client', test: /client.src.(index|node.initial-parts)\.ts$/ },
];

const transform = { target: 'es2022' };
const commonJs: OutputOptions = {
  format: 'cjs',
  entryFileNames: '[name].cjs',
  chunkFileNames: '[name]-[hash].cjs',
  dynamicImportInCjs: false,
  sourcemapExcludeSources: true,
};

/** The command's archive has the complete package of the client in its dist/cli. */
export function clientIn(cli: string): string {
  return join(cli, 'node_modules', '@fleetmq', 'client');
}

export async function buildClient(target: string): Promise<void> {
  const sourcesOf = (names: readonly string[]): Record<string, string> =>
    Object.fromEntries(names.map((name) => [basename(name), `packages/client/src/${name}.ts`]));
  const forNode: BuildOptions = {
    input: sourcesOf(['root-node', 'root-web', ...clientEntries]),
    platform: 'node',
    external: '@opentelemetry/api',
    transform,
    output: { codeSplitting: { groups } },
  };
  const external = /^@(bufbuild\/protobuf|opentelemetry\/api)\b/;
  const portable = ['root-web', ...clientEntries.filter((name) => name !== 'node')];
  const forWeb: BuildOptions = {
    input: sourcesOf([...portable.filter((name) => name !== 'page'), ...errorModules]),
    platform: 'browser',
    external,
    transform,
  };
  await bundle(join(target, 'node'), forNode);
  await bundle(join(target, 'cjs'), { ...forNode, output: { ...forNode.output, ...commonJs } });
  await bundle(join(target, 'web'), forWeb);
  // In files that it shared with the full client, the page's client would bring code that not every bundler drops.
  await bundle(join(target, 'web'), { input: sourcesOf(['page']), platform: 'browser', transform });
  await bundleTypes(sourcesOf(['root-web', ...clientEntries]), join(target, 'types'), external);

  const exportOf = (name: string, nodeName = name): object => {
    const types = `types/${name}`;
    const node = conditionsOf({ types, esm: `node/${nodeName}`, cjs: `cjs/${nodeName}` });
    if (!portable.includes(name)) return node;
    return { node, default: conditionsOf({ types, esm: `web/${name}`, cjs: `cjs/${name}` }) };
  };
  writeManifest('packages/client', target, {
    sideEffects: false,
    exports: {
      '.': exportOf('root-web', 'root-node'),
      ...Object.fromEntries(clientEntries.map((name) => [`./${name}`, exportOf(name)])),
      './package.json': './package.json',
    },
    // For TypeScript's `moduleResolution: node10`, which ignores `exports`.
    types: './types/root-web.d.ts',
    typesVersions: { '*': Object.fromEntries(clientEntries.map((name) => [name, [`./types/${name}.d.ts`]])) },
    dependencies: versionsOf(clientLibraries),
    ...peersOf({
      ...readManifest(join(root, 'packages/client')).peerDependencies,
      ...readManifest(join(root, 'packages/record')).optionalDependencies,
    }),
  });
}

/** The client is a peer, because applications inject its `Client` class, and so need the same copy. */
export async function buildNestjs(target: string): Promise<void> {
  const input = { index: 'packages/nestjs/src/index.ts' };
  const external = /^@(fleetmq\/client|nestjs)\//;
  const options: BuildOptions = { input, platform: 'node', external, transform };
  await bundle(join(target, 'lib'), options);
  await bundle(join(target, 'lib'), { ...options, output: commonJs });
  await bundleTypes(input, join(target, 'lib'), external);
  writeManifest('packages/nestjs', target, {
    sideEffects: false,
    exports: {
      '.': conditionsOf({ types: 'lib/index', esm: 'lib/index', cjs: 'lib/index' }),
      './package.json': './package.json',
    },
    types: './lib/index.d.ts',
    ...peersOf(readManifest(join(root, 'packages/nestjs')).peerDependencies, { '@fleetmq/client': version }),
  });
}
