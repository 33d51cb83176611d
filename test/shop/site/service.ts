/** One `fleetmq server` process under its own memory limit, and what it has used across its restarts. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { createLimitedGroup } from './cgroups.ts';
import { Daemon } from './daemon.ts';
import { opsPorts, type Role } from './settings.ts';

const msPerTick = 10;

export class Service {
  readonly name: string;
  readonly role: Role;
  readonly host: string;
  readonly #limited: string[];
  readonly #settings: object;
  #daemon: Daemon | undefined;
  #countedCpuMs = 0;
  #usage = { cpuMs: 0, peakBytes: 0 };

  constructor({ role, id, host, settings, group, limitBytes, enter = [] }) {
    this.name = `${role}-${id}`;
    this.role = role;
    this.host = host;
    this.#settings = settings;
    this.#limited = [...createLimitedGroup(join(group, this.name), limitBytes), ...enter];
    const [program, ...args] = [...this.#limited, process.execPath, '-p', 'process.constrainedMemory()'];
    assert.equal(Number(execFileSync(program, args)), limitBytes, 'Node sees the memory limit');
  }

  get servesClients(): boolean {
    return this.role === 'server' || this.role === 'gateway';
  }

  /** Changes settings for the next start. An undefined value removes one. */
  configure(settings: object): void {
    Object.assign(this.#settings, settings);
  }

  async start(fleetmq: readonly string[], env: NodeJS.ProcessEnv): Promise<void> {
    const settings = Object.entries(this.#settings).filter(([, value]) => value !== undefined);
    const flags = settings.flatMap(([name, value]) => [`--${name}`, String(value)]);
    this.#daemon = new Daemon(this.name, [...this.#limited, ...fleetmq, 'server', ...flags], { env });
    this.#countedCpuMs = 0;
    const isReady = async () => (await fetch(`http://${this.host}:${opsPorts[this.role]}/readyz`)).ok;
    await waitFor(`${this.name} is ready`, isReady, { intervalMs: 200, retryErrors: true });
  }

  async stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    this.#countUsage();
    const code = await this.#daemon.stop(signal);
    if (signal === 'SIGTERM') assert.equal(code, 0, `the exit code of ${this.name}`);
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#daemon.child.kill(signal);
  }

  /** Returns the CPU time and the peak resident memory since the last call. A shutdown is not included. */
  takeUsage(): { cpuMs: number; peakBytes: number } {
    this.#countUsage();
    const usage = this.#usage;
    this.#usage = { cpuMs: 0, peakBytes: 0 };
    return usage;
  }

  /** The files are described in proc(5). */
  #countUsage(): void {
    if (this.#daemon === undefined) return;
    const directory = `/proc/${this.#daemon.child.pid}`;
    const [, fields] = readFileSync(`${directory}/stat`, 'utf8').split(') ');
    const [userTicks, systemTicks] = fields.split(' ').slice(11).map(Number);
    const cpuMs = (userTicks + systemTicks) * msPerTick;
    this.#usage.cpuMs += cpuMs - this.#countedCpuMs;
    this.#countedCpuMs = cpuMs;
    const [, peakKiB] = /VmHWM:\s+(\d+)/.exec(readFileSync(`${directory}/status`, 'utf8'));
    this.#usage.peakBytes = Math.max(this.#usage.peakBytes, peakKiB * 1_024);
    // This resets the peak.
    writeFileSync(`${directory}/clear_refs`, '5');
  }
}
