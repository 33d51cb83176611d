/** `node scripts/package-image.ts DIRECTORY` builds the image's /app. It must run without dev dependencies. */
import { resolve } from 'node:path';
import { buildConsole } from './build-console.ts';
import { buildManual } from './build-manual.ts';
import { services } from './bundle-programs.ts';
import { buildCommand, copyFromWorkspace } from './package-command.ts';
import { copyLibraries, zstdAddon } from './package-libraries.ts';
import { writeFiles } from './package-manifest.ts';
import { refuse } from './tools.ts';

const target = resolve(process.argv[2] ?? refuse('package-image', 'usage: node scripts/package-image.ts DIRECTORY'));
await buildConsole();
await buildManual();
await buildCommand(target);
copyLibraries(zstdAddon, target);
copyFromWorkspace(['LICENSE', 'deploy/*.{sh,mjs}'], target);
writeFiles(target, { 'package.json': '{ "private": true, "type": "module" }\n' });
// A container's command may name a service's source file, such as services/broker/src/main.ts.
for (const [name, source] of Object.entries(services))
  writeFiles(target, { [source]: `import '../../../lib/${name}.js';\n` });
