/**
 * Corrupts a controller's disk with bit flips, zeroed ranges, truncated or lost files and misdirected writes. The
 * corruption surfaces at the next start. The node either recovers from its redundant copies, or refuses to start
 * (CORRUPT_LOG) and stays down until an operator replaces it. It must never vote, or count toward a quorum, with less
 * than it once acknowledged (P20).
 *
 * Limits: a majority keeps its disks (`survival.ts`), each disk's log is corrupted at most once, and a log loses only
 * data whose loss it can detect (`wal-layout.ts`).
 */
import type { Random } from '@fleetmq/shared';
import { chooseDamage, type Damage, type DamageKind, damaged, reachOf } from '../rot.ts';
import type { Seat } from './seat.ts';
import { batchesOf, endPath, notedEnd, segmentsOf, walFolder } from './wal-layout.ts';
import type { World } from './world.ts';

/** The files to corrupt. A pattern is repeated to make it more likely. */
const targets: readonly RegExp[] = [
  /^raft\/wal\/.*\.wal$/,
  /^raft\/wal\/.*\.wal$/,
  /^raft\/wal\/end$/,
  /^raft\/hard-state\.[01]$/,
  /^raft\/hard-state\.[01]$/,
  /^raft\/snapshots\/.*\.snapshot$/,
  /^raft\/snapshots\/.*\.snapshot$/,
  /^raft\/peers\.json$/,
  /^raft\/format$/,
];

/** The kinds of corruption that can hit a file while a node has it open. */
const whileOpen: readonly DamageKind[] = ['flip', 'zero'];

export class DiskDamage {
  readonly #world: World;
  readonly #random: Random;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.random('damage');
  }

  /** Corrupts one file in one of the given ways. The caller must ensure that the quorum can lose this disk. */
  damage(seat: Seat, kinds: readonly DamageKind[]): void {
    const possible = seat.life === undefined ? kinds : kinds.filter((kind) => whileOpen.includes(kind));
    const kind = this.#pick(possible);
    const path = this.#pickFile(seat);
    const length = path === undefined ? 0 : (seat.memory.peek(path)?.length ?? 0);
    if (kind === undefined || path === undefined || length === 0) return;
    const damage = chooseDamage(kind, length, this.#random);
    if (isOfLog(path)) {
      const proof = proofOf(seat, path, damage);
      if (seat.isLogDamaged || proof === undefined) return;
      seat.isEndKept = proof === 'end';
    }
    if (damage.kind === 'lost') seat.memory.lose(path);
    else seat.memory.damage(path, (bytes) => damaged(bytes, damage));
    this.#note(seat, path, kind);
  }

  /** Makes an upcoming write land at the wrong position in its file. */
  misdirect(seat: Seat): void {
    const target = this.#pick(targets) as RegExp;
    seat.isDamaged = true;
    seat.disk.misdirects = (path) => {
      if (!target.test(path) || (isOfLog(path) && seat.isLogDamaged)) return undefined;
      seat.disk.misdirects = undefined;
      this.#note(seat, path, 'misdirected write');
      // If this is the log's last write, only the `end` file can reveal the loss.
      seat.disk.mustKeep = isOfLog(path) ? endPath : undefined;
      return this.#random.next();
    };
  }

  #note(seat: Seat, path: string, what: string): void {
    seat.isDamaged = true;
    seat.isLogDamaged ||= isOfLog(path);
    const name = path.replace(/\d{5,}/, 'N').replace('raft/', '');
    this.#world.counts.add(`damage: ${what}, ${name}`);
    this.#world.trace.note('damage', [seat.id], () => `${what}, ${path}`);
  }

  #pickFile({ memory }: Seat): string | undefined {
    const target = this.#pick(targets) as RegExp;
    return this.#pick(memory.paths().filter((path) => target.test(path)));
  }

  #pick<Value>(values: readonly Value[]): Value | undefined {
    return values[Math.floor(this.#random.next() * values.length)];
  }
}

function isOfLog(path: string): boolean {
  return path.startsWith(`${walFolder}/`);
}

/**
 * Returns what would reveal this corruption of durable data: the segments, or only the `end` file. Returns undefined if
 * it would be undetectable.
 */
function proofOf({ memory, life }: Seat, path: string, damage: Damage): 'segments' | 'end' | undefined {
  const segments = segmentsOf(memory);
  if (path !== segments[segments.length - 1]) return 'segments';
  const bytes = (life === undefined ? memory.peek(path) : memory.peekDurable(path)) ?? new Uint8Array(0);
  const batches = batchesOf(bytes);
  const { from, to } = reachOf(damage, bytes.length);
  const first = batches.find(({ end }) => end > from);
  const last = batches[batches.length - 1];
  if (first === undefined || last === undefined || to <= last.start) return 'segments';
  // While the node is running, a power loss may discard the last update of the `end` file.
  return life === undefined && notedEnd(memory) >= first.number ? 'end' : undefined;
}
