/**
 * `npm run docs:api` builds the client's API reference from its docstrings, and fails if a link in them is broken. TypeDoc needs
 * the compiler API of TypeScript 6, which the workspace's version no longer has, so npx fetches both when they are first needed.
 */
import { spawnSync } from 'node:child_process';
import { shimCommand } from './shim-command.ts';
import { print, root } from './tools.ts';

const packages = ['typedoc@0.28.20', 'typescript@6.0.3'].map((name) => `--package=${name}`);
const { status } = spawnSync(
  ...shimCommand('npx', ['--yes', ...packages, '--', 'typedoc', '--options', 'packages/client/typedoc.json'], {
    cwd: root,
    stdio: 'inherit' as const,
  }),
);
print(status === 0 ? 'reference: 1 passed, 0 failed' : 'reference: 0 passed, 1 failed');
process.exitCode = status ?? 1;
