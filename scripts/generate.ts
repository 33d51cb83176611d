/**
 * Generates gen/ from proto/, the reference pages from their declarations, the gRPC service config from the method table,
 * biome/import-rules.json, and the copies of the version. All of them are committed, and `npm run check` compares them.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root, runTool } from './tools.ts';

const { code } = await runTool('buf', ['generate'], { show: true });
if (code !== 0) process.exit(code);

// These load the product's code, which may already use names that gen/ has only just got.
const { importRules, importRulesPath } = await import('./import-rules.ts');
const { referencePages } = await import('./reference/pages.ts');
const { serviceConfig, serviceConfigPath } = await import('./service-config.ts');
const { versionedFiles } = await import('./version.ts');

for (const [path, render] of Object.entries(referencePages)) writeFileSync(join(root, path), await render());
writeFileSync(serviceConfigPath, serviceConfig());
for (const [path, text] of Object.entries(versionedFiles())) writeFileSync(join(root, path), text);
writeFileSync(importRulesPath, importRules());
