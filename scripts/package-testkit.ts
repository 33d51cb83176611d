/**
 * Builds `@fleetmq/testkit`. It can be installed alone, so it has a copy of the client. If the project has installed
 * `@fleetmq/client`, the test kit uses that instead, at run time and for types, so that `fleet.client` is the project's `Client`.
 */
import { cpSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundlePrograms, linkedClient, services, testkit } from './bundle-programs.ts';
import { bundleTypes } from './bundle-types.ts';
import { clientIn } from './package-client.ts';
import { copyAssets } from './package-command.ts';
import { clientLibraries, versionsOf } from './package-libraries.ts';
import { peersOf, readManifest, writeFiles, writeManifest } from './package-manifest.ts';
import { root } from './tools.ts';
import { version } from './version.ts';

const nodeClient = '@fleetmq/client/node';

/** An old Node cannot parse the servers, so they are loaded only after the check. They have no CommonJS build. */
const loader = `const message = require('./supported-node.cjs').oldNodeMessage();
if (message !== undefined) throw new Error(message);
// Jest replaces require(), createRequire() and process with versions that cannot load an ES module.
const { createRequire } = require('node:vm').runInThisContext('process').getBuiltinModule('node:module');
module.exports = createRequire(__filename)('./lib/testkit.js');
`;

/** TypeScript falls back on the next path in a list of `imports`, but Node does not. */
const clientLoader = `function locateClient() {
  try {
    return require.resolve('${nodeClient}');
  } catch (error) {
    if (error.code !== 'MODULE_NOT_FOUND') throw error;
    return './client/node/node.js';
  }
}
exports.connect = require(locateClient()).connect;
`;

/** Takes the entry files and the client from `cli`, which is the output of `buildCli`. */
export async function buildTestkit(target: string, cli: string): Promise<void> {
  await bundlePrograms({ ...services, ...testkit }, { directory: join(target, 'lib'), home: target });
  for (const name of globSync('testkit*', { cwd: cli })) cpSync(join(cli, name), join(target, name));
  copyAssets(target);
  for (const part of ['node', 'types'])
    cpSync(join(clientIn(cli), part), join(target, 'client', part), { recursive: true });
  writeFiles(target, { 'client.cjs': clientLoader });
  const types = {
    import: [nodeClient, './client/types/node.d.ts'],
    require: [nodeClient, './client/types/node.d.cts'],
  };
  writeManifest('packages/testkit', target, {
    exports: {
      '.': { import: './testkit.js', require: './testkit.cjs' },
      './package.json': './package.json',
    },
    imports: { [linkedClient]: { types, default: './client.cjs' } },
    types: './testkit-node10.d.ts',
    dependencies: versionsOf(clientLibraries),
    ...peersOf({ '@fleetmq/client': version, ...readManifest(join(root, 'packages/record')).optionalDependencies }),
  });
}

/** Writes `testkit.js` and `testkit.cjs`, which load the bundle in `lib`, and their declarations. */
export async function writeTestkitEntry(target: string): Promise<void> {
  // The public types reach none of these libraries, but the modules that declare them do.
  const external = /^(@fleetmq\/client|@bufbuild|@connectrpc|zod|pino)\b/;
  await bundleTypes(testkit, target, external);
  const declarations = readFileSync(join(target, 'testkit.d.ts'), 'utf8');
  const linked = declarations.replaceAll(`"${nodeClient}"`, `"${linkedClient}"`);
  const names = Object.keys(await import('@fleetmq/testkit'));
  writeFiles(target, {
    'testkit.js': `import testkit from './testkit.cjs';\nexport const { ${names.join(', ')} } = testkit;\n`,
    'testkit.cjs': loader,
    'testkit.d.ts': linked,
    'testkit.d.cts': linked,
    // TypeScript's `moduleResolution: node10` ignores `imports`.
    'testkit-node10.d.ts': declarations,
  });
}
