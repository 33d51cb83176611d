/**
 * The key index of one log. It grows by one scan at a time, for a lookup or in the background, and everyone who waits
 * shares that scan. Only offsets below the last stable offset are indexed, and those never get other records, so a run
 * stays a valid superset when records are removed.
 *
 * The index is derived data. It never fails the log, and what it loses is indexed again.
 */
import { concatBytes, type DomainError, isDomainError } from '@fleetmq/shared';
import { chooseMerge, mergeRuns, type PageSink } from './merge.ts';
import type { KeyIndexResources } from './resources.ts';
import { LostRunError, type Offsets, Run, type RunSummary } from './run.ts';
import { RunFiles } from './run-files.ts';
import { holesIn, RunList } from './run-list.ts';
import { scanBytesMax, scanRun } from './scan-run.ts';
import type { IndexSource } from './source.ts';
import { UnstableMarkers } from './unstable-markers.ts';

type Tier = 'local' | 'remote';

/** The index is rebuilt once it describes this many times the bytes that the log still has. */
const staleRatio = 2;

export class KeyIndex {
  readonly source: IndexSource;
  readonly resources: KeyIndexResources;
  readonly unstableMarkers: UnstableMarkers;
  /** Why the last run could not be written, if that is so. */
  writeFailure: DomainError | undefined;
  readonly #files: RunFiles;
  readonly #list: RunList;
  readonly #scans = new Map<Tier, Promise<void>>();
  #loading: Promise<void> | undefined;
  /** How many offsets one scan is expected to cover. A log cannot be read backward, so a descending scan must guess. */
  #offsetsPerScan: number | undefined;

  constructor(source: IndexSource, logFolder: string, resources: KeyIndexResources) {
    this.source = source;
    this.resources = resources;
    this.unstableMarkers = new UnstableMarkers(source, resources.ports.checksum);
    this.#files = new RunFiles(resources, logFolder);
    this.#list = new RunList(resources, this.#files);
  }

  get runs(): readonly Run[] {
    return this.#list.runs;
  }

  get diskBytes(): number {
    return this.runs.reduce((sum, { path, sizeBytes }) => sum + (path === undefined ? 0 : sizeBytes), 0);
  }

  /** The number of committed offsets that are not indexed. */
  get lag(): number {
    const holes = holesIn(this.runs, { from: this.source.startOffset(), to: this.source.stableEnd() });
    return holes.reduce((sum, { from, to }) => sum + to - from, 0);
  }

  /** Loads the runs if necessary and verifies them against the log. Call it before `runs` is used. */
  async prepare(): Promise<void> {
    this.#loading ??= this.#load().catch((error: unknown) => {
      this.#loading = undefined;
      throw error;
    });
    await this.#loading;
    this.#list.verify(this.source);
  }

  /** Indexes one end of a hole, or waits for the scan that is already running. The caller must then check again. */
  extend(hole: Offsets, isDescending: boolean): Promise<void> {
    const localStart = this.source.log.startOffset;
    const isRemote = isDescending ? hole.to <= localStart : hole.from < localStart;
    const tier = isRemote ? 'remote' : 'local';
    const part = isRemote
      ? { from: hole.from, to: Math.min(hole.to, localStart) }
      : { from: Math.max(hole.from, localStart), to: hole.to };
    const scan =
      this.#scans.get(tier) ??
      this.resources.scans[tier].run(() => this.#scan(part, isDescending)).finally(() => this.#scans.delete(tier));
    this.#scans.set(tier, scan);
    return scan;
  }

  /** Runs one scan in the background. Returns whether more remains, apart from what was committed meanwhile. */
  async catchUp(tier: Tier): Promise<boolean> {
    const { source } = this;
    await this.prepare();
    await this.#files.enable();
    if (this.writeFailure !== undefined) await this.#storeUnwritten();
    if (this.writeFailure !== undefined) throw this.writeFailure;
    const range =
      tier === 'local'
        ? { from: source.log.startOffset, to: source.stableEnd() }
        : { from: source.startOffset(), to: source.log.startOffset };
    if (tier === 'local') this.#markStale();
    const due = this.#due(range);
    if (due === undefined) return false;
    await this.extend(due, false);
    return this.#due(range) !== undefined;
  }

  /** Merges some files if that is worthwhile, and returns whether it was. It awaits `pace` after each chunk. */
  async merge(pace: () => Promise<void>): Promise<boolean> {
    await this.prepare();
    const inputs = chooseMerge(this.runs.filter(({ path, isStale }) => path !== undefined && !isStale));
    if (inputs.length === 0) return false;
    const fill = (sink: PageSink) => mergeRuns(inputs, (pages) => sink(pages).then(pace), this.resources);
    try {
      this.#list.replace(inputs, await this.#files.write(fill, true));
    } catch (error) {
      if (!(error instanceof LostRunError)) throw error;
      this.onLost(error);
    }
    return true;
  }

  onLost({ run, message: reason }: LostRunError): void {
    if (this.#list.remove(run)) this.resources.ports.logger.warn({ reason }, 'rebuilding a part of a key index');
  }

  /** Call this when the frames of an unreadable run have been repaired. */
  forget(run: Run): void {
    this.#list.remove(run);
  }

  async close(): Promise<void> {
    await this.#files.close();
    await this.#list.close();
  }

  async #load(): Promise<void> {
    const runs = await this.#files.load();
    // A crash can leave the inputs of a merge beside its result.
    runs.sort((a, b) => b.to - b.from - (a.to - a.from));
    for (const run of runs) this.#list.add(run);
  }

  #due(range: Offsets): Offsets | undefined {
    const stale = this.runs.find(({ isStale, from, to }) => isStale && from >= range.from && to <= range.to);
    return stale === undefined ? holesIn(this.runs, range)[0] : { from: stale.from, to: stale.to };
  }

  /** Rescanning costs less than the bytes that have left the log since the last time. */
  #markStale(): void {
    const { runs, source } = this;
    if (source.startOffset() < source.log.startOffset || runs.some(({ isStale }) => isStale)) return;
    const indexedBytes = runs.reduce((sum, { logBytes }) => sum + logBytes, 0);
    if (indexedBytes <= staleRatio * source.log.sizeBytes + this.resources.limits.tailBytes) return;
    for (const run of runs) run.isStale = true;
  }

  async #scan(hole: Offsets, isDescending: boolean): Promise<void> {
    const { source, resources } = this;
    const span = this.#offsetsPerScan ?? this.#estimateOffsetsPerScan();
    const from = Math.max(hole.from, source.startOffset(), isDescending ? hole.to - span : 0);
    if (from >= hole.to) return;
    const run = await scanRun(source, { from, to: hole.to }, resources);
    if (run.to < hole.to && !run.isUnreadable) this.#offsetsPerScan = Math.ceil((run.to - from) * 0.75);
    else if (from > hole.from && this.#isLight(run)) this.#offsetsPerScan = 2 * span;
    this.#list.verify(source);
    this.#list.add(run);
    await this.#storeUnwritten();
  }

  #estimateOffsetsPerScan(): number {
    const { startOffset, endOffset, sizeBytes } = this.source.log;
    const byBytes = Math.ceil((scanBytesMax * (endOffset - startOffset + 1)) / (2 * sizeBytes + 1));
    return Math.min(this.resources.limits.scanEntries, byBytes);
  }

  /** Whether a scan could have covered twice as much. An entry takes at least four bytes. */
  #isLight({ logBytes, sizeBytes }: Run): boolean {
    return logBytes < scanBytesMax / 2 && sizeBytes < 2 * this.resources.limits.scanEntries;
  }

  /** Writes each group of adjacent runs in memory to a file, except for a short tail, which is only kept compact. */
  async #storeUnwritten(): Promise<void> {
    const { limits, isShortOfMemory } = this.resources;
    this.writeFailure = undefined;
    for (const group of unwrittenGroups(this.runs)) {
      const bytes = group.reduce((sum, run) => sum + Math.max(run.logBytes, 4 * run.sizeBytes), 0);
      const isShortTail = group.at(-1) === this.runs.at(-1) && bytes < limits.tailBytes && !isShortOfMemory;
      if (isShortTail || !(await this.#write(group))) await this.#mergeInMemory(chooseMerge(group));
    }
  }

  async #write(group: readonly Run[]): Promise<boolean> {
    if (this.writeFailure !== undefined) return false;
    const [first] = group as [Run];
    const fill = async (sink: PageSink): Promise<RunSummary> => {
      if (group.length > 1) return mergeRuns(group, sink, this.resources);
      await sink(first.bytes as Uint8Array);
      return first.summary;
    };
    try {
      this.#list.replace(group, await this.#files.write(fill, false));
      return true;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.writeFailure = error;
      return false;
    }
  }

  async #mergeInMemory(inputs: readonly Run[]): Promise<void> {
    const inputBytes = inputs.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    if (inputs.length === 0 || inputBytes > this.resources.limits.tailBytes) return;
    const chunks: Uint8Array[] = [];
    const summary = await mergeRuns(inputs, async (pages) => void chunks.push(pages), this.resources);
    this.#list.replace(inputs, new Run(this.resources, summary, concatBytes(chunks)));
  }
}

function unwrittenGroups(runs: readonly Run[]): Run[][] {
  const groups: Run[][] = [];
  for (const run of runs) {
    if (run.path !== undefined || run.isUnreadable || run.isStale) continue;
    const group = groups.at(-1);
    if (group?.at(-1)?.to === run.from) group.push(run);
    else groups.push([run]);
  }
  return groups;
}
