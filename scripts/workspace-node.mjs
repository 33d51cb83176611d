/**
 * Chooses the Node that runs the workspace: the machine's own if it is recent enough, and otherwise a download of the pinned
 * version. The download is not a dependency, because the install would then fail wherever the registry has no binary that runs.
 */
import { existsSync, mkdirSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { isRecent, nodeVersion, oldestFor, privateNode } from '../apps/cli/bin/node-runtime.mjs';

/** Returns the path of the binary. `modules` is the workspace's node_modules. Throws an error with a one-line message. */
export function workspaceNode(modules, { execPath, versions } = process) {
  // `npm run` starts an earlier download through the link below, and the pinned version may have changed since.
  if (isRecent(versions.node) && !execPath.startsWith(modules + sep)) return execPath;
  const binary = privateNode(nodeVersion, join(modules, '.cache'), oldestFor(versions.node));
  // On Windows, creating a symbolic link requires a privilege.
  if (process.platform !== 'win32') link(join(modules, '.bin', 'node'), binary);
  return binary;
}

function link(path, target) {
  if (existsSync(path) && realpathSync(path) === realpathSync(target)) return;
  mkdirSync(dirname(path), { recursive: true });
  rmSync(path, { force: true });
  symlinkSync(relative(dirname(path), target), path);
}
