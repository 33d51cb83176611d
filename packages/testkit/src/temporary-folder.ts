import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';

/** Creates a directory that is removed with `stack`, unless FLEETMQ_KEEP_DATA is set. */
export function temporaryFolder(stack: AsyncDisposableStack, parent: string = os.tmpdir()): string {
  const folder = fs.mkdtempSync(path.join(parent, 'fleetmq-'));
  if (process.env['FLEETMQ_KEEP_DATA'] === undefined) {
    stack.defer(() => fs.rmSync(folder, { recursive: true, force: true }));
  }
  return folder;
}
