/**
 * Decides which of the backups in a store a request can refer to. A history is a cluster's backup together with the
 * backups that continue it. If two unrelated histories match, it returns both, and never chooses the one that is more
 * recent.
 *
 * A cluster's origin is the backup that it was restored from. A manual restore can be a drill (a test of the backup) or
 * a real recovery, and the store does not show which. A restored cluster therefore counts as the continuation of its
 * origin only under two conditions. First, the origin has written nothing after the restored time. Second, the cluster
 * has the same `backup.name`, or was restored by `backup.restore-on-start`. For example, if "shop" is lost and restored
 * into a new cluster that is also named "shop", a later restore uses the new cluster's backup. A cluster named "drill"
 * would be a separate history.
 */

export interface Lineage {
  readonly clusterId: string;
  /** The cluster's `backup.name`, which is empty if it has none. */
  readonly name: string;
  readonly isOwn: boolean;
  /** Whether the backup is in the store that `backup.restore-url` names. */
  readonly isSource: boolean;
  /**
   * When the backup began. `firstMs` is the time of its oldest point, and `lastMs` that of its newest complete point.
   */
  readonly startedMs: number;
  readonly firstMs: number;
  readonly lastMs: number;
  readonly wasComplete: boolean;
  /** The IDs of the clusters that served the same history before this one, with `backup.restore-on-start`. */
  readonly replaces?: readonly string[];
  readonly origin: { readonly clusterId: string; readonly timeMs: number; readonly automatic: boolean } | undefined;
}

export interface Wanted<Backup> {
  /** The ID or name of the requested cluster, which is empty if the request names none. */
  readonly cluster: string;
  /** The `backup.name` of the cluster that handles the request, which is empty if it has none. */
  readonly ownName: string;
  readonly timeMs?: number | undefined;
  /** Whether to prefer this cluster's own backup, if it has the requested data. */
  readonly isOwnWanted: boolean;
  readonly isIn: (backup: Backup) => boolean;
}

export class Lineages<Backup extends Lineage> {
  readonly #all: readonly Backup[];

  constructor(all: readonly Backup[]) {
    this.#all = all;
  }

  /**
   * Returns the heads, which are the backups that none of the others continues. For example, if C continues B and B
   * continues A, the only head of [A, C] is C. A backup whose server was replaced by one of the others is not a head
   * either.
   */
  heads(backups: readonly Backup[]): Backup[] {
    const continued = new Set(
      backups.flatMap((backup) =>
        this.#ancestors(backup).filter((parent, index, line) => continues(line[index - 1] ?? backup, parent)),
      ),
    );
    const replaced = new Set(backups.flatMap(({ replaces = [] }) => replaces));
    return backups.filter((backup) => !continued.has(backup) && !replaced.has(backup.clusterId));
  }

  /**
   * Returns the backups that the request can refer to. If every backup starts after the requested time, only the
   * earliest is considered.
   */
  candidates({ cluster, ownName, timeMs, isOwnWanted, isIn }: Wanted<Backup>): Backup[] {
    const matching = this.#all.filter(
      (each) => each.clusterId === cluster || ((cluster === '' || each.name === cluster) && isIn(each)),
    );
    const usable = prefer(matching, ({ isOwn, wasComplete }) => isOwn || wasComplete);
    const earliestMs = Math.min(...usable.map(({ firstMs }) => firstMs));
    const started = usable.filter(({ firstMs }) => timeMs === undefined || firstMs <= Math.max(timeMs, earliestMs));
    if (cluster !== '') return this.heads(prefer(started, ({ isSource }) => isSource));

    const own = this.#all.find(({ isOwn }) => isOwn);
    const ancestors = own === undefined ? [] : this.#ancestors(own);
    const isFork = (each: Backup): boolean => own !== undefined && this.#ancestors(each).includes(own);
    let others = this.heads(started.filter((each) => each !== own));
    if (own !== undefined && started.includes(own)) {
      if (isOwnWanted || others.length === 0) return [own];
      if (timeMs !== undefined)
        return [own, ...others.filter((each) => !isFork(each) && !(ancestors.includes(each) && each.lastMs < timeMs))];
    }
    others = prefer(others, ({ isSource }) => isSource);
    others = prefer(others, ({ name }) => ownName !== '' && name === ownName);
    const nearest = ancestors.find((each) => others.includes(each));
    if (nearest !== undefined) return [nearest];
    if (own === undefined) return others;
    // A cluster that ran at the same time as this one has a different history, so it must not be chosen silently.
    const isRival = (each: Backup): boolean =>
      matching.includes(own) ? !each.isSource && each.lastMs >= own.startedMs : !isOwnWanted && isFork(each);
    return others.some(isRival) ? [own, ...others] : others;
  }

  /**
   * Returns the backup's origin, that origin's origin, and so on. It stops at a cycle, which arises if two clusters
   * were restored from each other.
   */
  #ancestors(backup: Backup): Backup[] {
    const line = [backup];
    for (const child of line) {
      const parent = this.#all.find(({ clusterId }) => clusterId === child.origin?.clusterId);
      if (parent !== undefined && !line.includes(parent)) line.push(parent);
    }
    return line.slice(1);
  }
}

function continues({ name, origin }: Lineage, parent: Lineage): boolean {
  if (origin === undefined || origin.timeMs < parent.lastMs) return false;
  return origin.automatic || (name !== '' && name === parent.name);
}

function prefer<Item>(items: Item[], isBetter: (item: Item) => boolean): Item[] {
  return items.some(isBetter) ? items.filter(isBetter) : items;
}
