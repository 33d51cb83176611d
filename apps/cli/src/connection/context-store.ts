/**
 * Stores named contexts under `$XDG_CONFIG_HOME/fleetmq`: `contexts/NAME.json` for each, and the current one's name in
 * `current-context`. With a file per context, logins to different clusters cannot overwrite each other. The files hold tokens, so
 * only their owner can read them, and they are replaced by a rename, so a reader never sees half of one.
 */
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, isAbsolute, join } from 'node:path';
import { renameWhenClosed } from '@fleetmq/shared/runtime/rename';
import { UsageError } from '../failure.ts';
import { type Environment, type Settings, settingNames } from './settings.ts';

/** The result of `fleetmq login`. */
export interface StoredSession {
  readonly token: string;
  readonly principal: string;
  /** In ISO 8601. */
  readonly expiresAt: string;
  /** The addresses at the time of the login. The token is sent to no others. */
  readonly addresses: string;
  /** The SHA-256 of the CA file at the time of the login, or empty for Node's default CAs. */
  readonly caDigest: string;
}

export interface Context extends Settings {
  readonly session?: StoredSession | undefined;
}

const namePattern = /^\w[\w.-]{0,99}$/;
const sessionFields = ['token', 'principal', 'expiresAt', 'addresses', 'caDigest'] as const;

export class ContextStore {
  /** Undefined if the environment names no home directory, in which case the store is empty. */
  readonly #directory: string | undefined;

  constructor(env: Environment) {
    // Windows sets USERPROFILE instead of HOME.
    const { XDG_CONFIG_HOME: configHome = '', USERPROFILE: profile = '', HOME: home = profile } = env;
    // The XDG specification says to ignore a relative path.
    if (isAbsolute(configHome)) this.#directory = join(configHome, 'fleetmq');
    else if (home !== '') this.#directory = join(home, '.config', 'fleetmq');
  }

  async names(): Promise<string[]> {
    const files = (await this.#ifPresent('contexts', (path) => readdir(path))) ?? [];
    return files.flatMap((file) => /^(\w.*)\.json$/.exec(file)?.[1] ?? []).sort();
  }

  async currentName(): Promise<string | undefined> {
    return (await this.#ifPresent('current-context', (path) => readFile(path, 'utf8')))?.trim() || undefined;
  }

  async find(name: string): Promise<Context | undefined> {
    const text = await this.#ifPresent(fileOf(name), (path) => readFile(path, 'utf8'));
    if (text === undefined) return undefined;
    const context = parseContext(text);
    if (context !== undefined) return context;
    // JSON.parse's message is left out, because it can quote the token.
    throw new UsageError(
      `${this.#pathOf(fileOf(name))} is not a valid context`,
      `fix the file, or run fleetmq context delete ${name}`,
    );
  }

  async get(name: string): Promise<Context> {
    const context = await this.find(name);
    if (context === undefined) throw unknownContext(name);
    return context;
  }

  async save(name: string, context: Context): Promise<void> {
    await this.#replace(fileOf(name), JSON.stringify(context, undefined, 2));
  }

  async use(name: string): Promise<void> {
    await this.#replace('current-context', name);
  }

  async delete(name: string): Promise<void> {
    if ((await this.currentName()) === name) await rm(this.#pathOf('current-context'));
    await rm(this.#pathOf(fileOf(name)), { force: true });
  }

  #pathOf(file: string): string {
    if (this.#directory !== undefined) return join(this.#directory, file);
    throw new UsageError('there is no directory to store contexts in', 'set HOME or XDG_CONFIG_HOME');
  }

  /** A HOME that belongs to another user is common in containers and under sudo, and must not break every command. */
  async #ifPresent<Result>(file: string, read: (path: string) => Promise<Result>): Promise<Result | undefined> {
    if (this.#directory === undefined || !existsSync(this.#directory)) return undefined;
    try {
      return await read(this.#pathOf(file));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw error;
    }
  }

  async #replace(file: string, text: string): Promise<void> {
    const path = this.#pathOf(file);
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await chmod(this.#pathOf('.'), 0o700);
    const temporary = `${path}.${randomUUID()}.tmp`;
    try {
      await writeFile(temporary, `${text}\n`, { mode: 0o600, flag: 'wx', flush: true });
      await renameWhenClosed(temporary, path);
    } finally {
      await rm(temporary, { force: true });
    }
  }
}

export function unknownContext(name: string): UsageError {
  return new UsageError(`there is no context "${name}"`, 'fleetmq context list');
}

function fileOf(name: string): string {
  if (namePattern.test(name)) return join('contexts', `${name}.json`);
  throw new UsageError(
    `invalid context name "${name}": expected up to 100 letters, digits, dots, dashes and underscores`,
  );
}

function parseContext(text: string): Context | undefined {
  try {
    const { session, ...settings } = JSON.parse(text);
    const isValid =
      Object.entries(settings).every(
        ([name, value]) => settingNames.includes(name as never) && typeof value === 'string',
      ) &&
      (settings.url === undefined) !== (settings.brokers === undefined) &&
      (session === undefined || sessionFields.every((field) => typeof session[field] === 'string'));
    return isValid ? { ...settings, session } : undefined;
  } catch {
    return undefined;
  }
}
