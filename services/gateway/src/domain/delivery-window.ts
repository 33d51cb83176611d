/**
 * Decides how far a group member's stream may run ahead of the member's commits. HTTP/2's flow control alone lets megabytes wait in
 * a client's buffers, and a revocation would wait behind all of them.
 *
 * The window follows the rate of the commits, so it holds a few seconds of work for a fast member and for a slow one. Nothing obliges
 * a member to commit, so the window also grows for as long as none arrives. Everything is counted in offsets.
 */

const windowMin = 1_000;
/** The window is what the member has committed in this time. */
const workMs = 4_000;
/** A member that has not committed yet may never do so, and must soon get records as fast as it reads them. */
const growthBeforeCommit = { factor: 4, everyMs: 1_000 };
/** One that has is more likely to be held up. */
const growthAfterCommit = { factor: 2, everyMs: 10_000 };
/** This many records are never split for the sake of a quick commit. */
const responseMin = 200;
const firstResponse = 10;
const responsesPerWindow = 8;

export class DeliveryWindow {
  readonly #expectsCommits: boolean;
  /** The commits of the last `workMs`, and always the last one. */
  #commits: { readonly atMs: number; readonly offsets: number }[] = [];
  #waitingSinceMs = 0;

  /** Without `expectsCommits`, there is no limit until the first commit. */
  constructor(expectsCommits: boolean) {
    this.#expectsCommits = expectsCommits;
  }

  get hasCommitted(): boolean {
    return this.#commits.length > 0;
  }

  /** When the member last committed, or got records after it had committed everything. */
  get waitingSinceMs(): number {
    return this.#waitingSinceMs;
  }

  startWaiting(nowMs: number): void {
    this.#waitingSinceMs = nowMs;
  }

  noteCommit(offsets: number, nowMs: number): void {
    this.#commits = [...this.#recentAt(nowMs), { atMs: nowMs, offsets }];
    this.#waitingSinceMs = nowMs;
  }

  /** Returns how many offsets the next response may span. `backlog` is how many are ready to be sent. */
  allowance(uncommitted: number, backlog: number, nowMs: number): number {
    const size = this.#sizeAt(uncommitted === 0 ? this.#waitingSinceMs : nowMs, nowMs);
    if (uncommitted >= size) return 0;
    if (this.hasCommitted || !this.#expectsCommits) return Math.max(responseMin, Math.floor(size / responsesPerWindow));
    // A slow member's first commit must come before the window has grown.
    return backlog <= responseMin ? responseMin : Math.max(firstResponse, Math.floor(uncommitted / 4));
  }

  /** Returns the size after the member has kept its stream waiting until `waitedToMs`. */
  #sizeAt(waitedToMs: number, nowMs: number): number {
    const last = this.#commits.at(-1);
    if (last === undefined && !this.#expectsCommits) return Number.POSITIVE_INFINITY;
    const recent = this.#recentAt(nowMs).reduce((sum, { offsets }) => sum + offsets, 0);
    // A member that commits rarely needs room for its next commit, and for a larger one.
    const size = Math.max(windowMin, recent, 2 * (last?.offsets ?? 0));
    const { factor, everyMs } = last === undefined ? growthBeforeCommit : growthAfterCommit;
    return size * factor ** Math.floor((waitedToMs - this.#waitingSinceMs) / everyMs);
  }

  #recentAt(nowMs: number): { readonly atMs: number; readonly offsets: number }[] {
    return this.#commits.filter(({ atMs }) => atMs > nowMs - workMs);
  }
}
