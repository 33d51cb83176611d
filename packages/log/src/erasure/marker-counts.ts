/**
 * Counts the erasure markers that a log has applied, so that lag and record counts can leave them out
 * (packages/log/README.md, "markers"). It may count too few, for example without its file, but never too many.
 */
import { markersName, newEnvelope, openEnvelope, sealEnvelope } from '../files.ts';
import type { LogFolder } from '../segment.ts';

/** These offsets have `count` markers, and may have records too once runs have been merged. */
interface Run {
  readonly from: number;
  readonly to: number;
  readonly count: number;
}

const magic = 'FMQM';
const runsMax = 1_024;

export class MarkerCounts {
  readonly #folder: LogFolder;
  #runs: Run[];
  #isSaved = true;

  private constructor(folder: LogFolder, runs: Run[]) {
    this.#folder = folder;
    this.#runs = runs;
  }

  static async open(folder: LogFolder, names: readonly string[]): Promise<MarkerCounts> {
    const bytes = names.includes(markersName) ? await folder.disk.readFile(`${folder.path}/${markersName}`) : undefined;
    const runs = openEnvelope(bytes, magic, folder.checksum, (reader) =>
      Array.from({ length: reader.varint() }, () => ({
        from: reader.varint(),
        to: reader.varint(),
        count: reader.varint(),
      })),
    );
    return new MarkerCounts(folder, runs ?? []);
  }

  /** No marker from this offset on has been counted. */
  get end(): number {
    return this.#runs.at(-1)?.to ?? 0;
  }

  countFrom(offset: number): number {
    return this.#runs.reduce((sum, { from, count }) => sum + Math.max(0, count - Math.max(0, offset - from)), 0);
  }

  /** Ignores a marker that is applied again. */
  add(offset: number): void {
    if (offset < this.end) return;
    const own = { from: offset, to: offset + 1, count: 1 };
    const last = offset === this.end ? this.#runs.pop() : undefined;
    this.#runs.push(last === undefined ? own : joined(last, own));
    this.#isSaved = false;
    if (this.#runs.length <= runsMax) return;
    // Groups are rarely far behind, so the older half loses precision.
    for (let index = 0; index < runsMax / 4; index++)
      this.#runs.splice(index, 2, joined(this.#runs[index] as Run, this.#runs[index + 1] as Run));
  }

  forgetFrom(offset: number): void {
    if (this.end <= offset) return;
    this.#runs = this.#runs.filter(({ to }) => to <= offset);
    this.#isSaved = false;
  }

  async save(): Promise<void> {
    if (this.#isSaved) return;
    const { disk, path, checksum } = this.#folder;
    const writer = newEnvelope(magic).varint(this.#runs.length);
    for (const { from, to, count } of this.#runs) writer.varint(from).varint(to).varint(count);
    await disk.writeFileAtomic(`${path}/${markersName}`, sealEnvelope(writer, checksum));
    this.#isSaved = true;
  }
}

function joined(first: Run, second: Run): Run {
  return { from: first.from, to: second.to, count: first.count + second.count };
}
