/** Describes the machine and the code that a measurement runs on. */
import { execFileSync } from 'node:child_process';
import { statfsSync } from 'node:fs';
import { cpus, release, totalmem } from 'node:os';
import { join } from 'node:path';

export interface Origin {
  readonly commit: string;
  /** Whether the code differs from that commit. Results and documentation do not count. */
  readonly isModified: boolean;
  readonly machine: string;
  readonly node: string;
}

export function describeMachine(): string {
  return `${cpus().length} x ${cpus()[0]?.model ?? 'unknown'}, ${Math.round(totalmem() / 2 ** 30)} GiB`;
}

export function describeOrigin(): Origin {
  const commit = git('rev-parse', 'HEAD')?.slice(0, 10) ?? 'unknown';
  const isModified = git('status', '--porcelain', '--', '.', ':!bench/results', ':!docs', ':!*.md') !== '';
  return { commit, isModified, machine: `${describeMachine()}, Linux ${release()}`, node: process.version };
}

/** Returns undefined outside a clone. */
function git(...parameters: readonly string[]): string | undefined {
  try {
    return execFileSync('git', parameters, { cwd: join(import.meta.dirname, '..'), encoding: 'utf8', stdio: 'pipe' });
  } catch {
    return undefined;
  }
}

/** An in-memory file system makes fsync free, which would invalidate every figure that depends on it. */
export function refuseMemoryFolder(folder: string): void {
  const memoryFileSystems = [0x0102_1994, 0x8584_58f6];
  if (memoryFileSystems.includes(statfsSync(folder).type)) {
    throw new Error(`${folder} is in memory: name a directory on a disk with --folder`);
  }
}
