/**
 * Chooses the Node that runs the workspace: the machine's own if it is recent enough, and otherwise a download of the pinned
 * version. The download is not a dependency, because the install would then fail wherever the registry has no binary that runs.
 */
import { existsSync, mkdirSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { nodeVersion, privateNode } from '../apps/cli/bin/node-runtime.mjs';

/** Earlier versions can loop forever in HTTP/2 after a stream reset, which hangs rpc-server-listener.test.ts. */
export const oldest = '24.21.0';

/** Returns the path of the binary. `modules` is the workspace's node_modules. Throws an error with a one-line message. */
export function workspaceNode(modules, { execPath, versions } = process) {
  const isRecent = versions.node.localeCompare(oldest, 'en', { numeric: true }) >= 0;
  // `npm run` starts an earlier download through the link below, and the pinned version may have changed since.
  if (isRecent && !execPath.startsWith(modules + sep)) return execPath;
  const binary = privateNode(nodeVersion, join(modules, '.cache'), oldest);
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
