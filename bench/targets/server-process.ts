/** Starts a server as a child process, waits until it is ready, and ensures that it is stopped. */

import { type ChildProcess, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { connect as connectSocket, createServer } from 'node:net';
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { forgetChild, rememberChild } from '../processes.ts';
import { say } from '../say.ts';
import { NotAvailable } from './target.ts';

export interface ServerOptions {
  readonly program: string;
  readonly parameters: readonly string[];
  readonly cwd: string;
  readonly logFile: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** The server is ready once it listens on this port. */
  readonly port: number;
  /** If given, its log must also contain this text. */
  readonly readyText?: string;
  /** Default: SIGTERM. */
  readonly stopSignal?: NodeJS.Signals;
}

/** A JVM starts slowly on a busy machine. */
const startTimeoutMs = 180_000;
const stopTimeoutMs = 15_000;
const logTailCharacters = 2_000;

export class Server implements AsyncDisposable {
  readonly pid: number;
  readonly #child: ChildProcess;
  readonly #stopSignal: NodeJS.Signals;

  private constructor(child: ChildProcess, stopSignal: NodeJS.Signals) {
    this.#stopSignal = stopSignal;
    this.#child = child;
    this.pid = child.pid ?? 0;
    rememberChild(this);
    child.once('exit', () => forgetChild(this));
  }

  static async start(options: ServerOptions): Promise<Server> {
    const { program, parameters, cwd, logFile, environment, port, readyText = '' } = options;
    const log = openSync(logFile, 'a');
    const child = spawn(program, parameters, {
      cwd,
      env: { ...process.env, ...environment },
      stdio: ['ignore', log, log],
    });
    closeSync(log);
    const server = new Server(child, options.stopSignal ?? 'SIGTERM');
    const deadlineMs = performance.now() + startTimeoutMs;
    while (!(await isListening(port)) || !readFileSync(logFile, 'utf8').includes(readyText)) {
      if (child.exitCode === null && child.signalCode === null && performance.now() < deadlineMs) {
        await sleep(50);
        continue;
      }
      await server[Symbol.asyncDispose]();
      say(readFileSync(logFile, 'utf8').slice(-logTailCharacters));
      throw new NotAvailable(`${basename(program)} did not start`);
    }
    return server;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const ended = once(this.#child, 'exit');
    this.#child.kill(this.#stopSignal);
    const giveUp = setTimeout(() => this.#child.kill('SIGKILL'), stopTimeoutMs);
    await ended;
    clearTimeout(giveUp);
  }
}

async function isListening(port: number): Promise<boolean> {
  const socket = connectSocket(port, '127.0.0.1');
  const isOpen = await new Promise<boolean>((resolve) => {
    socket.once('connect', () => resolve(true));
    socket.once('error', () => resolve(false));
  });
  socket.destroy();
  return isOpen;
}

/** Returns ports that are currently free. All are bound before any is released, so they are distinct. */
export async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => server.listening || once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}

/** Returns a free port below those of outgoing connections, which could take it or its neighbors while a server restarts. */
export async function freeLowPort(): Promise<number> {
  for (;;) {
    const port = randomInt(10_000, 20_000);
    const server = createServer().listen(port, '127.0.0.1');
    try {
      await once(server, 'listening');
      await once(server.close(), 'close');
      return port;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
    }
  }
}
