/**
 * Generates gen/es from proto/, docs/reference/errors.md from the catalogue, biome/import-rules.json, and the copies
 * of the version. All of them are committed, and `npm run check` compares them.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { conditionsPage, conditionsPagePath } from './conditions-page.ts';
import { errorsPage, errorsPagePath } from './errors-page.ts';
import { importRules, importRulesPath } from './import-rules.ts';
import { root, runTool } from './tools.ts';
import { versionedFiles } from './version.ts';

writeFileSync(errorsPagePath, errorsPage());
writeFileSync(conditionsPagePath, conditionsPage());
for (const [path, text] of Object.entries(versionedFiles())) writeFileSync(join(root, path), text);
writeFileSync(importRulesPath, importRules());
process.exitCode = (await runTool('buf', ['generate'], { show: true })).code;
