/**
 * Bit rot: flipped bits, a 512-byte sector that reads as zeros, or a truncated or missing file. The corruption is
 * chosen once and then applied to both copies that `MemoryDisk` keeps of a file.
 */
import type { Random } from '@fleetmq/shared';

const pieceBytes = 512;

export type DamageKind = 'flip' | 'zero' | 'cut' | 'lost';

export type Damage =
  | { readonly kind: 'flip'; readonly bits: readonly number[] }
  | { readonly kind: 'zero'; readonly from: number; readonly to: number }
  | { readonly kind: 'cut'; readonly size: number }
  | { readonly kind: 'lost' };

/** Chooses the corruption for a non-empty file of `length` bytes. */
export function chooseDamage(kind: DamageKind, length: number, random: Random): Damage {
  const below = (end: number): number => Math.floor(random.next() * end);
  switch (kind) {
    case 'flip': {
      // Flip either one bit, or several in neighboring bytes.
      const first = below(length * 8);
      const count = random.next() < 0.5 ? 1 : 2 + below(7);
      const near = Array.from({ length: count - 1 }, () => Math.min(length * 8 - 1, first + below(64)));
      return { kind, bits: [...new Set([first, ...near])] };
    }
    case 'zero': {
      const from = Math.floor(below(length) / pieceBytes) * pieceBytes;
      return { kind, from, to: Math.min(length, from + pieceBytes) };
    }
    case 'cut':
      return { kind, size: below(length) };
    default:
      return { kind };
  }
}

/** The affected byte range. `to` is exclusive. */
export function reachOf(damage: Damage, length: number): { readonly from: number; readonly to: number } {
  switch (damage.kind) {
    case 'flip':
      return { from: Math.min(...damage.bits) >> 3, to: (Math.max(...damage.bits) >> 3) + 1 };
    case 'zero':
      return damage;
    case 'cut':
      return { from: damage.size, to: length };
    default:
      return { from: 0, to: length };
  }
}

/** Returns a corrupted copy of the bytes. For a lost file, the caller must remove the file instead. */
export function damaged(bytes: Uint8Array, damage: Damage): Uint8Array {
  if (damage.kind === 'cut') return bytes.slice(0, damage.size);
  const after = bytes.slice();
  if (damage.kind === 'zero') after.fill(0, damage.from, damage.to);
  if (damage.kind === 'flip') {
    for (const bit of damage.bits) {
      const byte = bit >> 3;
      if (byte < after.length) after[byte] = (after[byte] as number) ^ (1 << (bit & 7));
    }
  }
  return after;
}
