/** Reads a segment from a broker's disk as recovery would find it: its file with the journal's entries applied. */
import { dataPath, decodeState, readEntries, statePath } from '@fleetmq/log/sim';
import type { MemoryDisk } from '@fleetmq/log/testing';
import { nodeChecksum } from '@fleetmq/shared/node';

type Entries = ReadonlyMap<string, readonly { readonly position: number; readonly bytes: Uint8Array }[]>;

/** The entries that were last decoded, and the files that they came from. Every write gives a file a new array. */
const decoded = new WeakMap<MemoryDisk, { readonly files: readonly unknown[]; readonly entries: Entries }>();

export function storedSegment(memory: MemoryDisk, path: string): Uint8Array {
  const file = memory.peek(path) as Uint8Array;
  const entries = entriesOn(memory).get(path);
  if (entries === undefined) return file;
  const size = entries.reduce((end, { position, bytes }) => Math.max(end, position + bytes.length), file.length);
  const segment = new Uint8Array(size);
  segment.set(file);
  for (const { position, bytes } of entries) segment.set(bytes, position);
  return segment;
}

function entriesOn(memory: MemoryDisk): Entries {
  const files = [statePath, dataPath(0), dataPath(1)].map((path) => memory.peek(path));
  const known = decoded.get(memory);
  if (known?.files.every((file, index) => file === files[index])) return known.entries;
  const entries = Map.groupBy(liveEntries(memory), ({ path }) => path);
  decoded.set(memory, { files, entries });
  return entries;
}

function* liveEntries(memory: MemoryDisk) {
  const state = decodeState(memory.peek(statePath), nodeChecksum);
  if (state === undefined) return;
  for (const generation of [state.firstGeneration, state.firstGeneration + 1]) {
    const file = memory.peek(dataPath(generation)) ?? new Uint8Array(0);
    for (const { path, position, buffers } of readEntries(file, { ...state, generation, checksum: nodeChecksum })) {
      if (!state.revoked.includes(path)) yield { path, position, bytes: buffers[0] as Uint8Array };
    }
  }
}
