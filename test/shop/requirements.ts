import { spawnSync } from 'node:child_process';
import { needsChromium } from '../browser/testing/chromium.ts';
import { hasCommit, lastRelease } from '../releases/testing/checkout.ts';
import { createRunGroup, removeGroup } from './site/cgroups.ts';

const programs = ['traefik', 'weed', 'ip', 'mkfs.ext4', 'unshare', 'nsenter'];

/** Returns the reason why this machine cannot run the shop, if there is one. */
export function missingRequirement(): string | undefined {
  if (process.platform !== 'linux' || process.getuid() !== 0) return 'the shop needs root on Linux';
  const absent = programs.filter((program) => spawnSync('sh', ['-c', `command -v ${program}`]).status !== 0);
  if (absent.length > 0) return `these programs are not installed: ${absent.join(', ')}`;
  if (needsChromium.skip) return needsChromium.skip;
  if (!hasCommit(lastRelease)) return 'the git history lacks the last release';
  try {
    removeGroup(createRunGroup(`fleetmq-probe-${process.pid}`));
    return undefined;
  } catch (error) {
    return `a memory cgroup cannot be created: ${error.message}`;
  }
}
