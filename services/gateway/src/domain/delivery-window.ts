/**
 * Decides how far a group member's stream may run ahead of the member's commits. HTTP/2's flow control alone lets megabytes wait in
 * a client's buffers, and a revocation would wait behind all of them.
 *
 * The window follows the rate of the commits, so it holds a few seconds of work for a fast member and for a slow one. Nothing obliges
 * a member to commit, so the window also grows for as long as none arrives. Everything is counted in offsets.
 */

/** The window of a member that has not committed yet. */
const firstWindow = 100;
/** The smallest window of a member that has shown that it handles so many records within `slowWorkMs`. */
const usualFloor = 1_000;
const slowFloorMin = 10;
/** This is well within the default rebalance timeout. */
const slowWorkMs = 15_000;
/** The window is what the member has committed in this time. */
const workMs = 4_000;
/** A member that has not committed yet may never do so, and must soon get records as fast as it reads them. */
const growthBeforeCommit = { factor: 10, everyMs: 1_000 };
/** One that has is more likely to be held up. */
const growthAfterCommit = { factor: 2, everyMs: 10_000 };
/** Before the first commit, a backlog of this size is not split for the sake of a quick commit. */
const smallBacklog = 200;
const firstResponse = 2;
const responsesPerFloor = 5;
const responsesPerWindow = 8;

export class DeliveryWindow {
  readonly #expectsCommits: boolean;
  /** The commits of the last `workMs`, and always the last one. */
  #commits: { readonly atMs: number; readonly offsets: number }[] = [];
  #waitingSinceMs = 0;
  #floor = slowFloorMin;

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

  /** `uncommitted` is what is left after the commit. */
  noteCommit(offsets: number, uncommitted: number, nowMs: number): void {
    const shown = floorAt(offsets / Math.max(1, nowMs - this.#waitingSinceMs));
    // Only a member with records left shows its own pace. One that commits a whole window at once has been waiting for more.
    // Any other is at least as fast as it has shown, which may be all that is known before a burst.
    if (uncommitted > 0) this.#floor = shown;
    else if (this.hasCommitted && offsets >= this.#floor) this.#floor = usualFloor;
    else this.#floor = Math.max(this.#floor, shown);
    this.#commits = [...this.#recentAt(nowMs), { atMs: nowMs, offsets }];
    this.#waitingSinceMs = nowMs;
  }

  /** Returns how many offsets the next response may span. `backlog` is how many are ready to be sent. */
  allowance(uncommitted: number, backlog: number, nowMs: number): number {
    const size = this.#sizeAt(uncommitted === 0 ? this.#waitingSinceMs : nowMs, nowMs);
    if (uncommitted >= size) return 0;
    if (this.hasCommitted || !this.#expectsCommits)
      return Math.floor(Math.max(this.#floor / responsesPerFloor, size / responsesPerWindow));
    // A slow member's first commit must come before the window has grown.
    return backlog <= smallBacklog ? smallBacklog : Math.max(firstResponse, Math.floor(uncommitted / 4));
  }

  /** Returns the size after the member has kept its stream waiting until `waitedToMs`. */
  #sizeAt(waitedToMs: number, nowMs: number): number {
    const last = this.#commits.at(-1);
    if (last === undefined && !this.#expectsCommits) return Number.POSITIVE_INFINITY;
    const recent = this.#recentAt(nowMs).reduce((sum, { offsets }) => sum + offsets, 0);
    // A member that commits rarely needs room for its next commit, and for a larger one.
    const size = last === undefined ? firstWindow : Math.max(this.#floor, recent, 2 * last.offsets);
    const { factor, everyMs } = last === undefined ? growthBeforeCommit : growthAfterCommit;
    return size * factor ** Math.floor((waitedToMs - this.#waitingSinceMs) / everyMs);
  }

  #recentAt(nowMs: number): { readonly atMs: number; readonly offsets: number }[] {
    return this.#commits.filter(({ atMs }) => atMs > nowMs - workMs);
  }
}

function floorAt(offsetsPerMs: number): number {
  return Math.min(usualFloor, Math.max(slowFloorMin, Math.floor(offsetsPerMs * slowWorkMs)));
}
