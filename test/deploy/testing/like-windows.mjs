/**
 * A preload that gives a Linux process the restrictions of Windows: it has no `execve`, and a rename can neither replace an open
 * file nor move a directory that contains one. Native addons do not load either, because they look for Windows binaries.
 */
import { promises as fs, readdirSync, readlinkSync } from 'node:fs';

Object.defineProperty(process, 'platform', { value: 'win32' });
delete process.execve;

const { rename } = fs;
fs.rename = async (source, target) => {
  const open = openFiles().find((path) => path === target || path.startsWith(`${source}/`));
  if (open !== undefined) throw Object.assign(new Error(`${open} is open`), { code: 'EPERM' });
  await rename(source, target);
};

function openFiles() {
  return readdirSync('/proc/self/fd').flatMap((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`);
    } catch {
      return []; // It has been closed since the listing.
    }
  });
}
