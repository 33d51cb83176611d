/**
 * Guards a data directory: it records which node and cluster own the directory, and lets only one process use it.
 * - `meta.json` is written at the first start with the role, node ID, a random disk ID and the format, and later the cluster ID.
 *   A directory of another node or cluster is rejected, as is one with files but no `meta.json`: mounting the wrong volume must
 *   never look like an empty disk. A wiped disk gets a new disk ID, which is how the cluster tells it from the old one.
 * - The lock is a kernel lock, released however the process exits, so it is never stale. Node has no flock, so it is an
 *   exclusive SQLite transaction on an empty file, which also stops a second open within this process. No other code may
 *   open the file `lock`, because closing it anywhere would release the lock.
 */
import { readFileSync } from 'node:fs';
import { access, constants } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as delay } from 'node:timers/promises';
import { type Disk, DomainError, isDomainError, type Random } from '@fleetmq/shared';
import { nodeChecksum } from '../ports/node-checksum.ts';
import { nodeRandom } from '../ports/node-random.ts';
import { errnoOf } from './disk-errors.ts';
import { openNodeDisk } from './node-disk.ts';

export interface DataFolderOptions {
  readonly path: string;
  readonly role: 'broker' | 'controller';
  readonly nodeId: number;
  /** The expected cluster ID, if the node knows it before contacting the cluster. */
  readonly clusterId?: string;
  /** How long to wait for an exiting process to release the lock. Default 2 s. */
  readonly lockWaitMs?: number;
  readonly random?: Random;
  /** A private disk to use instead of the file system. No lock is taken, and `path` appears only in messages. */
  readonly disk?: Disk | undefined;
}

export interface DataFolder extends AsyncDisposable {
  readonly disk: Disk;
  /** A random ID of 32 hexadecimal digits, generated when the directory was initialized. */
  readonly diskId: string;
  /** Whether this start created `meta.json`. */
  readonly fresh: boolean;
  /** The cluster that owns the directory, or undefined until it is bound to one. */
  readonly clusterId: string | undefined;
  /** Permanently binds a new directory to its cluster. Throws WRONG_CLUSTER if it belongs to another one. */
  bindCluster(clusterId: string): Promise<void>;
}

interface Meta {
  readonly format: number;
  readonly role: string;
  readonly nodeId: number;
  readonly diskId: string;
  readonly clusterId: string;
}

const FORMAT = 1;
const META = 'meta.json';
const LOCK = 'lock';
const LOCK_OWNER = 'lock-owner.json';
const LOCK_RETRY_MS = 50;
const SQLITE_BUSY = 5;
/** The entries allowed before `meta.json` exists: the lock files, and what a new file system contains. */
const NO_CONTENT = new Set([LOCK, LOCK_OWNER, 'lost+found']);

/**
 * Opens and locks the directory, creating it if necessary. It throws:
 * - NOT_AVAILABLE if another process holds the lock.
 * - WRONG_CLUSTER if it belongs to another node or cluster.
 * - INVALID_CONFIG if it contains unrelated files or is inaccessible.
 * - CORRUPT_LOG if `meta.json` is corrupt.
 * - UNSUPPORTED_VERSION if it has a newer format.
 */
export async function openDataFolder(options: DataFolderOptions): Promise<DataFolder> {
  await using opened = new AsyncDisposableStack();
  const disk = options.disk ?? (await openLocked(options, opened));
  const stored = await readMeta(disk, options.path);
  const meta = stored ?? (await createMeta(disk, options));
  assertMine(meta, options);
  return new LockedFolder(disk, meta, { path: options.path, fresh: stored === undefined, lock: opened.move() });
}

async function openLocked(
  { path, lockWaitMs = 2_000 }: DataFolderOptions,
  opened: AsyncDisposableStack,
): Promise<Disk> {
  const disk = await openUsable(path);
  opened.use(await lockFolder(path, lockWaitMs));
  await nameOwner(disk);
  return disk;
}

/** These errors indicate a setup mistake rather than a disk failure. */
const notUsable = new Set(['EACCES', 'EPERM', 'EROFS', 'ENOTDIR']);

async function openUsable(path: string): Promise<Disk> {
  try {
    const disk = await openNodeDisk(path);
    await access(path, constants.R_OK | constants.W_OK | constants.X_OK);
    return disk;
  } catch (error) {
    const cause = errnoOf(error) === 'STORAGE_FAILED' ? (error as Error).cause : error;
    if (!notUsable.has(errnoOf(cause) ?? '')) throw error;
    const user = process.getuid?.() ?? 'of this process';
    const text = `user ${user} cannot create or access the data directory ${path}: ${(cause as Error).message}`;
    throw new DomainError('INVALID_CONFIG', text, { cause });
  }
}

/**
 * Records the lock's owner for error messages. A full disk must not prevent startup, so if the write fails, this only
 * removes the previous owner's record.
 */
async function nameOwner(disk: Disk): Promise<void> {
  const owner = { pid: process.pid, since: new Date().toISOString() };
  try {
    await disk.writeFileAtomic(LOCK_OWNER, new TextEncoder().encode(`${JSON.stringify(owner)}\n`));
  } catch (error) {
    if (!isDomainError(error)) throw error;
    await disk.remove(LOCK_OWNER);
  }
}

class LockedFolder implements DataFolder {
  readonly disk: Disk;
  readonly fresh: boolean;
  readonly #path: string;
  readonly #lock: AsyncDisposableStack;
  #meta: Meta;

  constructor(disk: Disk, meta: Meta, rest: { path: string; fresh: boolean; lock: AsyncDisposableStack }) {
    this.disk = disk;
    this.fresh = rest.fresh;
    this.#path = rest.path;
    this.#lock = rest.lock;
    this.#meta = meta;
  }

  get diskId(): string {
    return this.#meta.diskId;
  }

  get clusterId(): string | undefined {
    return this.#meta.clusterId === '' ? undefined : this.#meta.clusterId;
  }

  async bindCluster(clusterId: string): Promise<void> {
    if (this.#meta.clusterId === clusterId) return;
    if (this.#meta.clusterId !== '') throw wrongCluster(this.#path, this.#meta.clusterId, clusterId);
    const bound = { ...this.#meta, clusterId };
    await writeMeta(this.disk, bound);
    this.#meta = bound;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#lock.disposeAsync();
  }
}

async function lockFolder(path: string, waitMs: number): Promise<AsyncDisposable> {
  const deadline = performance.now() + waitMs;
  for (;;) {
    const database = tryLock(join(path, LOCK));
    if (database !== undefined) return { [Symbol.asyncDispose]: async () => database.close() };
    if (performance.now() >= deadline) {
      throw new DomainError('NOT_AVAILABLE', `the data directory ${path} is in use by ${describeOwner(path)}`);
    }
    await delay(LOCK_RETRY_MS);
  }
}

/** Returns undefined if the lock is already held. */
function tryLock(path: string): DatabaseSync | undefined {
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(path, { timeout: 0 });
    database.exec('PRAGMA journal_mode = MEMORY; PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE');
    return database;
  } catch (error) {
    database?.close();
    if (error instanceof Error && 'errcode' in error && error.errcode === SQLITE_BUSY) return undefined;
    throw new DomainError('STORAGE_FAILED', `cannot lock ${path}: ${String(error)}`, { cause: error });
  }
}

function describeOwner(path: string): string {
  try {
    const { pid, since } = JSON.parse(readFileSync(join(path, LOCK_OWNER), 'utf8')) as { pid: number; since: string };
    return `process ${pid} (since ${since})`;
  } catch {
    // The owner is only informational, and does not affect the lock.
    return 'another process';
  }
}

async function readMeta(disk: Disk, path: string): Promise<Meta | undefined> {
  const bytes = await disk.readFile(META);
  if (bytes === undefined) {
    const content = (await disk.list('')).filter((name) => !NO_CONTENT.has(name));
    if (content.length === 0) return undefined;
    const names = content.slice(0, 3).join(', ');
    const text = `the data directory ${path} contains files (${names}) but no ${META}: it is not a FleetMQ directory, or it is corrupt`;
    throw new DomainError('INVALID_CONFIG', text);
  }
  const meta = parseMeta(bytes);
  if (meta === undefined) {
    throw new DomainError('CORRUPT_LOG', `${join(path, META)} is corrupt: its checksum does not match its content`);
  }
  if (meta.format > FORMAT) {
    const text = `the data directory ${path} has format ${meta.format}, but this version reads up to ${FORMAT}`;
    throw new DomainError('UNSUPPORTED_VERSION', text);
  }
  return meta;
}

async function createMeta(
  disk: Disk,
  { role, nodeId, clusterId = '', random = nodeRandom }: DataFolderOptions,
): Promise<Meta> {
  const meta = { format: FORMAT, role, nodeId, diskId: random.bytes(16).toHex(), clusterId };
  await writeMeta(disk, meta);
  return meta;
}

async function writeMeta(disk: Disk, meta: Meta): Promise<void> {
  const signed = { ...meta, checksum: checksumOf(meta) };
  await disk.writeFileAtomic(META, new TextEncoder().encode(`${JSON.stringify(signed, undefined, 2)}\n`));
}

/** Returns undefined unless the bytes parse and their checksum matches. */
function parseMeta(bytes: Uint8Array): Meta | undefined {
  let parsed: unknown;
  try {
    parsed = JSON.parse(new TextDecoder().decode(bytes));
  } catch {
    return undefined;
  }
  if (typeof parsed !== 'object' || parsed === null) return undefined;
  const { checksum, ...meta } = parsed as Meta & { checksum: unknown };
  return checksum === checksumOf(meta) ? meta : undefined;
}

/** Computes the CRC-32 of all other members in file order, so that a newer version can add members. */
function checksumOf(meta: Meta): string {
  return nodeChecksum
    .crc32(new TextEncoder().encode(JSON.stringify(meta)))
    .toString(16)
    .padStart(8, '0');
}

function assertMine(meta: Meta, { path, role, nodeId, clusterId }: DataFolderOptions): void {
  if (meta.role !== role || meta.nodeId !== nodeId) {
    const text = `the data directory ${path} belongs to ${meta.role} ${meta.nodeId}, but this is ${role} ${nodeId}`;
    throw new DomainError('WRONG_CLUSTER', text);
  }
  if (clusterId !== undefined && meta.clusterId !== '' && meta.clusterId !== clusterId) {
    throw wrongCluster(path, meta.clusterId, clusterId);
  }
}

function wrongCluster(path: string, theirs: string, ours: string): DomainError {
  return new DomainError(
    'WRONG_CLUSTER',
    `the data directory ${path} belongs to cluster ${theirs}, but this is cluster ${ours}`,
  );
}
