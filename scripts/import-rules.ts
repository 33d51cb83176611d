/**
 * Which code may import what. `npm run generate` turns this table into the `noRestrictedImports` overrides of
 * biome/import-rules.json, which biome.json extends. Biome does not merge the rows that match a file, so they must not overlap.
 */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './tools.ts';

interface Ban {
  readonly group: readonly string[];
  readonly message: string;
}

const ban = (patterns: string, message: string): Ban => ({ group: patterns.split(' '), message });

/** Bans all of our packages but these, and the generated field numbers, which any code may use. */
function only(names: string): Ban {
  const allowed = names.split(' ').map((name) => `@fleetmq/${name}`);
  const entries = [...allowed, '@fleetmq/gen/fields'];
  return {
    group: ['@fleetmq/**', ...entries.map((name) => `!${name}`)],
    message: `Of our packages, this code may import only ${allowed.join(', ')}. See scripts/import-rules.ts.`,
  };
}

const services = '@fleetmq/broker @fleetmq/controller @fleetmq/gateway';
const noProtobuf = ban(
  '@bufbuild/** @connectrpc/**',
  'Pure code has its own types: convert messages in wire/ or rpc/.',
);
const server = 'shared shared/node shared/wait-session rpc gen/**';
const metadata = 'metadata metadata/wire metadata/link';

const client = 'packages/client/src';
const portableClient = only(
  'shared shared/connect-errors shared/wait-session gen/** record record/rows record/codecs/web schema security/scram',
);
const nodeClient = only(
  'shared shared/runtime/checksum shared/supported-node rpc/client gen/** record record/codecs/node',
);
const noFormats = ban('**/formats/**', 'formats/ uses the client, and never the reverse.');

/** The client's directories, lowest first. Each may import only those of earlier rows. The entry points are above all. */
const clientLayers = [
  ['options'],
  ['values'],
  ['rpc'],
  ['auth', 'watch'],
  ['producer'],
  ['consumer'],
  ['admin', 'transactions'],
  ['history', 'load', 'query', 'queues', 'tables', 'tracing'],
  ['live', 'outbox'],
  ['page'],
];
const clientDirectories = clientLayers.flat();

/** Bans the client's top-level files, and all of its other directories but these. */
function onlyClientDirectories(names: readonly string[]): Ban {
  // These are listed by name, because `../*.ts` is also how a subdirectory imports from its parent.
  const topLevel = readdirSync(join(root, client)).filter((name) => /^[\w-]+\.ts$/.test(name));
  return {
    group: ['../*/**', ...topLevel.sort().map((name) => `../${name}`), ...names.map((name) => `!**/${name}/**`)],
    message: 'A directory of the client imports only lower layers. See scripts/import-rules.ts.',
  };
}

function clientLayerRules(names: readonly string[], index: number): [string, Ban[]] {
  const files = names.map((name) => `${client}/${name}/**`).join(' ');
  return [files, [portableClient, onlyClientDirectories(clientLayers.slice(0, index).flat())]];
}

const shell = [
  ban(`${services} @fleetmq/testkit @fleetmq/cli`, 'A service never imports a service, the test kit or the CLI.'),
  ban('**/rpc/**', 'rpc/ calls the shell, and never the reverse.'),
  ban('**/stores/** @aws-sdk/**', 'The shell reaches a backup store only through the ObjectStore port.'),
];

/** The keys are globs of files. Tests and their helpers are exempt. */
const productRules: Readonly<Record<string, readonly Ban[]>> = {
  'packages/shared/src/**': [
    ban('@fleetmq/** !@fleetmq/gen/fields **/runtime/**', 'Everything else depends on this code.'),
    noProtobuf,
  ],
  'packages/shared/runtime/**': [only('shared gen/**')],
  'packages/rpc/src/**': [only('shared shared/connect-errors shared/node shared/runtime/identity gen/**')],
  'packages/record/src/** !packages/record/src/codecs/**': [
    only('shared'),
    noProtobuf,
    ban('lz4-napi lz4js snappy snappyjs fzstd zstd-napi **/codecs/**', 'Use codecs through the compression port.'),
  ],
  'packages/record/src/codecs/**': [only('shared')],
  'packages/log/src/**': [only('shared record'), noProtobuf],
  'packages/{raft,coordinator}/src/**': [only('shared shared/transcript'), noProtobuf],
  'packages/metadata/src/**': [only('shared'), noProtobuf, ban('**/wire/** **/link/**', 'The model is pure.')],
  'packages/metadata/wire/**': [
    only('shared gen/** metadata'),
    ban('@connectrpc/** **/link/**', 'wire/ only converts values.'),
  ],
  'packages/metadata/link/**': [only(`${server} shared/connect-errors metadata metadata/wire`)],
  'packages/security/src/**': [only('shared metadata')],
  'packages/security/scram/**': [only('shared')],
  'packages/security/login/**': [
    only(`${server} shared/runtime/http-proxy shared/runtime/identity ${metadata} security security/scram`),
  ],
  'packages/security/gate/**': [only(`${server} ${metadata} security security/login`)],
  'packages/kafka/src/**': [only('shared record record/codecs/node')],
  'packages/{query,schema}/src/**': [
    only('shared shared/runtime/job-process shared/runtime/memory-limit record record/codecs/node schema schema/cache'),
  ],
  'packages/telemetry/src/**': [only(`${server} shared/runtime/http-proxy security/gate`)],
  'packages/certificates/src/**': [only('shared shared/runtime/fleet shared/runtime/identity shared/runtime/rename')],
  'packages/nestjs/src/**': [only('client/node')],
  ...Object.fromEntries(clientLayers.map(clientLayerRules)),
  [`${client}/** !${client}/{${clientDirectories.join()},node}/** !${client}/{node,root-node}.ts`]: [
    portableClient,
    noFormats,
    ban('**/node/** **/node.ts **/root-node.ts', 'This code also runs in browsers.'),
  ],
  [`${client}/{node,root-node}.ts`]: [nodeClient, noFormats],
  [`${client}/node/**`]: [nodeClient, onlyClientDirectories(clientDirectories)],
  'services/*/src/domain/**': [
    only('shared query schema/jobs record record/rows log raft metadata security'),
    noProtobuf,
    ban('**/rpc/** **/wire/** **/shell/**', 'domain/ imports no other layer.'),
  ],
  'services/*/src/wire/**': [
    only('shared gen/** record record/rows log raft coordinator metadata metadata/wire security'),
    ban('@connectrpc/** **/rpc/** **/shell/**', 'wire/ only converts values.'),
  ],
  'services/*/src/rpc/**': [
    only(`${server} ${metadata} security security/** telemetry`),
    ban('@connectrpc/connect-node @connectrpc/connect-web fastify', 'Transports belong in the shell.'),
  ],
  'services/*/src/shell/**': shell,
  'services/broker/src/shell/{store,backup,tiering}/**': [
    ...shell,
    ban('../backup/** ../tiering/**', 'The backup and tiered storage share only store/, which imports neither.'),
  ],
  'services/*/src/*.ts services/broker/src/stores/** apps/**': [
    ban('@fleetmq/testkit', 'Product code never imports the test kit.'),
    ban(services, 'Services never import services, and apps start them as processes or through /service.'),
  ],
};

/** These also apply to tests. */
const testRules: typeof productRules = {
  'packages/testkit/src/** tools/** !packages/testkit/src/fleet/**': [
    ban(
      `${services} !@fleetmq/broker/sim !@fleetmq/controller/sim !@fleetmq/gateway/sim`,
      "Import a service's /sim. Whole services run as processes, or in fleet/.",
    ),
  ],
};

function overridesOf(rules: typeof productRules, ...exemptions: string[]): object[] {
  return Object.entries(rules).map(([files, patterns]) => ({
    includes: [...files.split(' '), ...exemptions],
    linter: { rules: { style: { noRestrictedImports: { level: 'error', options: { patterns } } } } },
  }));
}

export const importRulesPath: string = join(root, 'biome', 'import-rules.json');

export function importRules(): string {
  const overrides = [...overridesOf(productRules, '!**/*.test.ts', '!**/testing/**'), ...overridesOf(testRules)];
  return `${JSON.stringify({ overrides }, null, 2)}\n`;
}
