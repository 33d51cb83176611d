/**
 * Generates gen/es from proto/, docs/reference/errors.md from the catalogue, and the copies of the version. All of them are
 * committed, and `npm run check` compares them.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorsPage, errorsPagePath } from './errors-page.ts';
import { root, runTool } from './tools.ts';
import { versionedFiles } from './version.ts';

writeFileSync(errorsPagePath, errorsPage());
for (const [path, text] of Object.entries(versionedFiles())) writeFileSync(join(root, path), text);
process.exitCode = (await runTool('buf', ['generate'], { show: true })).code;
