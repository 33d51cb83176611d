/**
 * Builds the directory from which the `fleetmq` command runs, in its archive and in the image. It needs nothing outside itself.
 * It must run without dev dependencies.
 *
 * `lib/` has the bundles, and `node_modules/` the addons. The assets have the same paths as in the workspace.
 */
import { cpSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { bundleCommand } from './bundle-programs.ts';
import { addons, copyLibraries } from './package-libraries.ts';
import { writeFiles } from './package-manifest.ts';
import { root } from './tools.ts';

/** The files of the contract, which `fleetmq proto export` reads. */
export const contractFiles: readonly string[] = ['proto/**/*.proto', 'proto/grpc-service-config.json'];

/** An old Node cannot parse the program, so that is loaded only after the check. */
const launcher = `#!/usr/bin/env node
import { exitOnOldNode } from './supported-node.cjs';

exitOnOldNode();
void import('./lib/fleetmq.js');
`;

/** The console and the manual must have been built. `others` are more programs for `lib/`. */
export async function buildCommand(target: string, others: Readonly<Record<string, string>> = {}): Promise<void> {
  await bundleCommand({ directory: join(target, 'lib'), home: target }, others);
  copyAssets(target);
  copyFromWorkspace(contractFiles, target);
  copyLibraries(addons, target);
  writeFiles(target, { 'fleetmq.mjs': launcher });
}

/** Copies what the services and their launchers read besides the bundles. */
export function copyAssets(target: string): void {
  copyFromWorkspace(['services/gateway/dist/{console,manual}'], target);
  cpSync(join(root, 'packages/shared/runtime/host/supported-node.cjs'), join(target, 'supported-node.cjs'));
}

export function copyFromWorkspace(patterns: readonly string[], target: string): void {
  for (const path of globSync(patterns, { cwd: root }))
    cpSync(join(root, path), join(target, path), { recursive: true });
}
