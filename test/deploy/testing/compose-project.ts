/**
 * A shell in which the README's commands work on a Compose project of their own. It must never touch the containers, volumes or
 * images that a user has on the same engine, or reach a cluster that the user runs.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type RunOptions, run, tryRun } from '../../../scripts/programs.ts';
import { root } from '../../../scripts/tools.ts';

const cleanUpTimeoutMs = 60_000;

export class ComposeProject implements AsyncDisposable {
  readonly #directory = mkdtempSync(join(tmpdir(), 'fleetmq-compose-'));
  readonly #image: string;
  readonly #options: RunOptions;

  /** `name` must be unique on the engine. `signal` is the time limit of every command, except those that clean up. */
  constructor(name: string, baseImage: string, signal: AbortSignal) {
    this.#image = `${name}:local`;
    // The CLI would otherwise connect to the cluster that the user's variables or saved context name.
    const ownSettings = Object.keys(process.env).filter((variable) => variable.startsWith('FLEETMQ_'));
    const env = {
      ...Object.fromEntries(ownSettings.map((variable) => [variable, undefined])),
      XDG_CONFIG_HOME: this.#directory,
      COMPOSE_PROJECT_NAME: name,
      COMPOSE_FILE: this.#copyFiles(baseImage),
      COMPOSE_PROFILES: '',
      KAFKA_PORT: '',
    };
    this.#options = { cwd: root, env, signal, timeoutMs: 0 };
  }

  /** Returns the stdout of a Bash command line that must succeed. */
  run(command: string): Promise<string> {
    return run('bash', ['-o', 'pipefail', '-c', command], this.#options);
  }

  /** Returns the state of the containers and the ends of their logs. */
  async describe(): Promise<string> {
    const states = await tryRun('docker-compose', ['ps', '--all'], this.#cleanUpOptions);
    const logs = await tryRun('docker-compose', ['logs', '--no-color', '--tail', '15'], this.#cleanUpOptions);
    return logs.stdout + states.stdout;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      await run('docker-compose', ['down', '--volumes', '--timeout', '0'], this.#cleanUpOptions);
    } finally {
      // The build may have failed. Earlier layers are the engine's build cache, which the user's images may share.
      await tryRun('docker', ['image', 'rm', '--no-prune', this.#image], this.#cleanUpOptions);
      rmSync(this.#directory, { recursive: true });
    }
  }

  get #cleanUpOptions(): RunOptions {
    return { ...this.#options, signal: undefined, timeoutMs: cleanUpTimeoutMs };
  }

  /**
   * Copies the Compose file and the Dockerfile, and changes only the image's name and base. Returns the path of the former.
   * A second file with overrides would not do, because Compose 1 then builds and pulls the services in a random order.
   */
  #copyFiles(baseImage: string): string {
    const dockerfile = join(this.#directory, 'Dockerfile');
    writeFileSync(dockerfile, edit('Dockerfile', [[/^FROM node:\S+/gm, `FROM ${baseImage}`]]));
    // The label gives the image an ID that none of the user's images has.
    const build = { context: root, dockerfile, labels: { 'fleetmq.test': this.#image } };
    const composeFile = join(this.#directory, 'docker-compose.yml');
    const text = edit('docker-compose.yml', [
      [/image: fleetmq:local$/gm, `image: ${this.#image}`],
      [/build: \.$/gm, `build: ${JSON.stringify(build)}`],
    ]);
    writeFileSync(composeFile, text);
    return composeFile;
  }
}

/** Returns the text of a file of the repository, with these replacements. Each must apply. */
function edit(file: string, replacements: readonly [RegExp, string][]): string {
  let text = readFileSync(join(root, file), 'utf8');
  for (const [pattern, replacement] of replacements) {
    assert.ok(text.search(pattern) >= 0, `${file} has no line that matches ${pattern}`);
    text = text.replaceAll(pattern, () => replacement);
  }
  return text;
}

/** Throws if a program listens on this port of the loopback address. */
export async function assertPortIsFree(port: number): Promise<void> {
  await using server = createServer().listen(port, '127.0.0.1');
  await once(server, 'listening');
}
