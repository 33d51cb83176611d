/**
 * Kills a child process shortly before a service and its children reach their memory limit. The kernel acts later and
 * does more harm: it first evicts the service's code, which stalls it for seconds, and under Kubernetes with cgroup v2 it
 * kills the whole container. If the kernel does act first, `oom_score_adj` makes it choose a child.
 */
import type { ChildProcess } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { type MemoryLimit, usedBytesOf } from './host-memory.ts';

/** For code, sockets and the page cache, which count against the limit too. */
const reserveBytes = 24 * 2 ** 20;
const checkMs = 50;

export class MemoryGuard {
  readonly #limit: MemoryLimit | undefined;
  readonly #children = new Map<ChildProcess, () => boolean>();
  #timer: NodeJS.Timeout | undefined;

  constructor(limit: MemoryLimit | undefined) {
    this.#limit = limit;
  }

  /** Watches the child until it exits. Idle children are killed first, and then the largest. It does nothing outside Linux. */
  watch(child: ChildProcess, isBusy: () => boolean): void {
    if (process.platform !== 'linux' || child.pid === undefined) return;
    try {
      writeFileSync(`/proc/${child.pid}/oom_score_adj`, '1000');
    } catch {
      // The child has already exited, or a sandbox protects /proc.
    }
    const limit = this.#limit;
    if (limit === undefined) return;
    if (this.#children.size === 0) this.#timer = setInterval(() => this.#check(limit), checkMs).unref();
    this.#children.set(child, isBusy);
    child.once('exit', () => {
      this.#children.delete(child);
      if (this.#children.size === 0) clearInterval(this.#timer);
    });
  }

  #check(limit: MemoryLimit): void {
    const children = [...this.#children]
      .filter(([child]) => !child.killed)
      .map(([child, isBusy]) => ({ child, isBusy: isBusy(), bytes: anonymousBytes(child.pid) }));
    const ownBytes = children.reduce((sum, { bytes }) => sum + bytes, anonymousBytes(process.pid));
    if (usedBytesOf(limit, ownBytes) + reserveBytes <= limit.bytes) return;
    children.sort((left, right) => Number(left.isBusy) - Number(right.isBusy) || right.bytes - left.bytes);
    children[0]?.child.kill('SIGKILL');
  }
}

/** Returns the memory of a process that the kernel cannot evict, or 0 if the process has exited. */
export function anonymousBytes(pid: number | undefined): number {
  try {
    return 1024 * Number(/^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))?.[1] ?? 0);
  } catch {
    return 0;
  }
}
