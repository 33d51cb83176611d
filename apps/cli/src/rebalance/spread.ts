/**
 * Spreads something that partitions have, either replicas or leaderships, over brokers. The totals become as even as the
 * rules allow, and a result is a fixed point, so spreading it again changes nothing.
 *
 * The fullest broker repeatedly passes one on, along the shortest chain of allowed moves that ends at a broker with at least
 * two fewer. This is the augmenting-path method for semi-matchings.
 */

export interface Item {
  readonly topic: string;
  /** The brokers that had it at first. Moving it off any other broker costs nothing more. */
  readonly origin: readonly number[];
  /** The brokers that have it, which `Spread` changes in place. */
  readonly holders: number[];
}

interface Topic<Each> {
  readonly entries: Entry<Each>[];
  /** By the index of a bin. */
  readonly counts: number[];
}

/** One broker's hold on an item. */
interface Entry<Each> {
  readonly item: Each;
  readonly counts: Topic<Each>['counts'];
  bin: Bin<Each>;
  /** The entry's index in its bin. */
  position: number;
}

interface Bin<Each> {
  readonly id: number;
  readonly index: number;
  readonly entries: Entry<Each>[];
  /** The brokers to which none of the entries can move. */
  readonly blocked: Set<number>;
  cursor: number;
}

type Hop<Each> = readonly [from: Bin<Each>, to: Bin<Each>];

/** A move is the best of this many candidates, so that its cost does not grow with the cluster. */
const sampleSize = 48;
/** This prime exceeds any broker's count, so its multiples visit every position, and a sample spans many topics. */
const stride = 15_485_863;
/** What a saved move is worth, in the units of a topic's gap. */
const savedMoveScore = 2.5;

export class Spread<Each extends Item> {
  readonly #bins = new Map<number, Bin<Each>>();
  readonly #topics = new Map<string, Topic<Each>>();
  readonly #canMove: (item: Each, from: number, to: number) => boolean;

  /** Holders that are not among `brokerIds` keep what they have. */
  constructor(
    brokerIds: readonly number[],
    items: readonly Each[],
    canMove: (item: Each, from: number, to: number) => boolean,
  ) {
    this.#canMove = canMove;
    for (const [index, id] of brokerIds.entries())
      this.#bins.set(id, { id, index, entries: [], blocked: new Set(), cursor: 0 });
    for (const item of items) {
      const topic = this.#topics.get(item.topic) ?? { entries: [], counts: brokerIds.map(() => 0) };
      this.#topics.set(item.topic, topic);
      for (const bin of this.#binsOf(item)) {
        const entry = { item, counts: topic.counts, bin, position: 0 };
        topic.entries.push(entry);
        add(entry, bin);
      }
    }
  }

  /** Makes the moves that `isWanted` accepts for the items that `isDue` selects, first those that even the counts most. */
  force(isDue: (item: Each) => boolean, isWanted: (item: Each, from: number, to: number) => boolean): void {
    const due = [...this.#topics.values()].flatMap(({ entries }) => entries.filter(({ item }) => isDue(item)));
    const bins = [...this.#bins.values()];
    for (const [item, entries] of Map.groupBy(due, ({ item }) => item)) {
      for (;;) {
        const choices = entries.flatMap((entry) =>
          bins
            .filter(({ id }) => isWanted(item, entry.bin.id, id) && this.#canMove(item, entry.bin.id, id))
            .map((to) => ({
              entry,
              to,
              gain: entry.bin.entries.length - to.entries.length + gapOf(entry, entry.bin, to),
            })),
        );
        if (choices.length === 0) break;
        const { entry, to } = choices.reduce((best, each) => (each.gain > best.gain ? each : best));
        this.#move(entry, to);
      }
    }
  }

  levelTotals(): void {
    const open = [...this.#bins.values()];
    while (open.length > 1) {
      open.sort((a, b) => a.entries.length - b.entries.length);
      const steps = this.#chainFromFullest(open).map(([from, to]) => ({
        entry: this.#pick(from, to) as Entry<Each>,
        to,
      }));
      if (steps.length === 0) open.pop();
      for (const { entry, to } of steps) this.#move(entry, to);
    }
  }

  /** Where two brokers' shares of a topic differ by more than `gapMax`, swaps items, which keeps the totals. */
  levelTopics(gapMax: number): void {
    for (let hasSwapped = true; hasSwapped;) {
      hasSwapped = false;
      const exhausted = new Set<string>();
      for (const topic of this.#topics.values()) {
        const isUneven = Math.max(...topic.counts) - Math.min(...topic.counts) > gapMax;
        if (isUneven && this.#levelTopic(topic, gapMax, exhausted)) hasSwapped = true;
      }
    }
  }

  /** `exhausted` has the pairs of brokers that had nothing to give in return. Returns whether anything was swapped. */
  #levelTopic(topic: Topic<Each>, gapMax: number, exhausted: Set<string>): boolean {
    const held = Map.groupBy(topic.entries, ({ bin }) => bin);
    const tried = new Set<string>();
    const swap = (from: Bin<Each>, to: Bin<Each>): boolean => {
      if (from.blocked.has(to.id) || gapOf(topic, from, to) <= gapMax) return false;
      const pair = `${from.id} ${to.id}`;
      if (exhausted.has(pair) || tried.has(pair)) return false;
      const entry = held.get(from)?.find(({ item, bin }) => bin === from && this.#canMove(item, from.id, to.id));
      const other = entry && this.#pick(to, from, 1);
      if (entry === undefined || other === undefined) {
        (entry === undefined ? tried : exhausted).add(pair);
        return false;
      }
      this.#move(entry, to);
      this.#move(other, from);
      return true;
    };
    const open = [...this.#bins.values()];
    let hasSwapped = false;
    for (;;) {
      open.sort((a, b) => gapOf(topic, a, b));
      const fullest = open.at(-1) as Bin<Each>;
      if (gapOf(topic, fullest, open[0] as Bin<Each>) <= gapMax) return hasSwapped;
      if (open.some((to) => swap(fullest, to))) hasSwapped = true;
      else open.pop();
    }
  }

  /** Searches breadth first, and returns no hops if there is no chain. `bins` is in ascending order. */
  #chainFromFullest(bins: readonly Bin<Each>[]): readonly Hop<Each>[] {
    const fullest = bins.at(-1) as Bin<Each>;
    const isEnd = ({ entries }: Bin<Each>): boolean => entries.length <= fullest.entries.length - 2;
    if (!bins.some(isEnd)) return [];
    const chains = new Map<Bin<Each>, readonly Hop<Each>[]>([[fullest, []]]);
    for (const [from, chain] of chains) {
      for (const to of bins) {
        if (chains.has(to) || !this.#canPass(from, to)) continue;
        if (isEnd(to)) return [...chain, [from, to]];
        chains.set(to, [...chain, [from, to]]);
      }
    }
    return [];
  }

  #canPass(from: Bin<Each>, to: Bin<Each>): boolean {
    if (from.blocked.has(to.id)) return false;
    if (from.entries.some(() => this.#canMove(nextOf(from).item, from.id, to.id))) return true;
    from.blocked.add(to.id);
    return false;
  }

  /** Prefers an entry of a topic that `from` has much more of. Returns undefined only if none qualifies. */
  #pick(from: Bin<Each>, to: Bin<Each>, gapMin: number = Number.NEGATIVE_INFINITY): Entry<Each> | undefined {
    let best: Entry<Each> | undefined;
    let bestScore = Number.NEGATIVE_INFINITY;
    for (let seen = 0; seen < from.entries.length && (best === undefined || seen < sampleSize); seen++) {
      const entry = nextOf(from);
      const gap = gapOf(entry, from, to);
      if (gap < gapMin) continue;
      const { origin } = entry.item;
      const score = gap + savedMoveScore * (Number(!origin.includes(from.id)) + Number(origin.includes(to.id)));
      if (score > bestScore && this.#canMove(entry.item, from.id, to.id)) [best, bestScore] = [entry, score];
    }
    return best;
  }

  #move(entry: Entry<Each>, to: Bin<Each>): void {
    const { item, bin: from } = entry;
    item.holders[item.holders.indexOf(from.id)] = to.id;
    remove(entry);
    add(entry, to);
    for (const { id, blocked } of this.#binsOf(item)) {
      for (const other of blocked) if (this.#canMove(item, id, other)) blocked.delete(other);
    }
  }

  #binsOf({ holders }: Each): Bin<Each>[] {
    return holders.map((id) => this.#bins.get(id)).filter((bin) => bin !== undefined);
  }
}

function gapOf<Each>({ counts }: Pick<Topic<Each>, 'counts'>, from: Bin<Each>, to: Bin<Each>): number {
  return (counts[from.index] as number) - (counts[to.index] as number);
}

function nextOf<Each>(bin: Bin<Each>): Entry<Each> {
  bin.cursor = (bin.cursor + stride) % bin.entries.length;
  return bin.entries[bin.cursor] as Entry<Each>;
}

function add<Each>(entry: Entry<Each>, bin: Bin<Each>): void {
  entry.bin = bin;
  entry.position = bin.entries.push(entry) - 1;
  (entry.counts[bin.index] as number)++;
}

function remove<Each>({ bin, position, counts }: Entry<Each>): void {
  const last = bin.entries.at(-1) as Entry<Each>;
  last.position = position;
  bin.entries[position] = last;
  bin.entries.pop();
  (counts[bin.index] as number)--;
}
