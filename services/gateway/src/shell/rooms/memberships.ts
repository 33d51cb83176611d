/**
 * Decides which keys a token has through its `keys_from` grants. This is an access boundary, so it fails closed:
 *
 * - A key is granted only from a copy of the table, and of the metadata, that was confirmed in the last `staleMs`.
 * - A key is denied only after a confirmation that began after the call did, so that a new member is never refused.
 * - A stream is never narrowed in place. Whatever may have changed its keys ends it, and its caller is then checked again.
 */
import type { AclOperation, TopicImage } from '@fleetmq/metadata';
import type { RawContext } from '@fleetmq/rpc';
import type { Rights } from '@fleetmq/security';
import {
  grantedKeys,
  keysOutside,
  type MemberGrant,
  memberGrantsFor,
  rowKeysFor,
  rowPrefixOf,
} from '@fleetmq/security';
import { rightsOf } from '@fleetmq/security/gate';
import type { KeySelection, LimitLog } from '@fleetmq/shared';
import { DomainError, type Timer, type TopicId } from '@fleetmq/shared';
import type { GatewayConfig } from '../../config.ts';
import type { Row } from '../../domain/keys/subject-rows.ts';
import { MemberTable, type MemberTableDeps } from './member-table.ts';

interface MembershipsDeps extends MemberTableDeps {
  readonly limitLog: LimitLog;
  readonly config: GatewayConfig;
}

export interface Membership {
  /** The part of the selection that rows grant. */
  readonly granted: KeySelection;
  /** The whole keys of the selection that no grant of the token covers. */
  readonly deniedKeys: readonly string[];
  /** Calls `onLapse`, possibly at once, when `granted` may have changed. Returns the function that ends the watch. */
  watch(onLapse: () => void): () => void;
}

/** A grant, with the copy of its table. */
interface Source {
  readonly grant: MemberGrant;
  readonly table: MemberTable;
}

interface Decision {
  readonly granted: { readonly keys: Set<string>; readonly prefixes: string[] };
  readonly rows: Map<MemberTable, Row[]>;
}

type Context = Pick<RawContext, 'values' | 'signal'>;

/** Streams are checked every `sweepMs`, so nothing is granted for more than 10 s without a confirmation. */
const staleMs = 9_500;
const sweepMs = 500;
/** How long a call waits for a confirmation. */
const waitMs = 3_000;
const idleMs = 60_000;
/** The rows may take this share of `keys.cache-bytes` in addition, at about this size each. */
const memory = { share: 1 / 4, rowBytes: 256 };

export class Memberships implements Disposable {
  readonly #deps: MembershipsDeps;
  readonly #tables = new Map<TopicId, { readonly table: MemberTable; usedAtMs: number }>();
  #sweeper: Timer | undefined;

  constructor(deps: MembershipsDeps) {
    this.#deps = deps;
    deps.keys.upstreams.onChange(() => this.#closeChanged());
  }

  /**
   * Returns undefined if the token has no such grant for the topic. Otherwise, the caller must pass `granted` to `Rights.forKeys`.
   * Throws NOT_AVAILABLE if a table cannot be confirmed.
   */
  async check(
    context: Context,
    operation: AclOperation,
    topic: string,
    wanted: KeySelection,
  ): Promise<Membership | undefined> {
    const rights = rightsOf(context);
    const endUser = rights.restriction?.subject.endUser;
    const grants = memberGrantsFor(endUser, operation, topic);
    if (endUser === undefined || grants.length === 0 || rights.allows(operation, 'topic', topic)) return undefined;
    const needed = keysOutside(wanted, grantedKeys(endUser, operation, topic));
    if (sizeOf(needed) === 0) return undefined;

    const { clock, timers } = this.#deps.keys.upstreams;
    const calledAtMs = clock.monotonicMs();
    const limits = { signal: context.signal, timers, timeoutMs: waitMs };
    const prefix = rowPrefixOf(endUser.subject);
    const sources = await this.#sourcesOf(grants, rights);
    for (const { table } of sources) {
      await table.waiters.until(() => table.isClosed || !this.#isStale(table), limits);
      this.#requireCurrent(table);
      await table.load(prefix);
    }
    const isGranted = (): boolean => sizeOf(decide(sources, prefix, needed)?.granted) === sizeOf(needed);
    for (const { table } of sources) {
      const isDecided = (): boolean => table.isClosed || table.confirmedAtMs > calledAtMs || isGranted();
      if (!(await table.waiters.until(isDecided, limits))) throw unconfirmed(table, 'its leaders are slow to respond');
    }
    for (const { table } of sources) this.#requireCurrent(table);
    const decision = decide(sources, prefix, needed);
    if (decision === undefined) throw new DomainError('NOT_AVAILABLE', 'the memberships have to be read again');

    const { granted } = decision;
    const isStillGranted = (): boolean => sizeOf(decide(sources, prefix, granted)?.granted) === sizeOf(granted);
    return {
      granted,
      deniedKeys: [...needed.keys].filter((key) => !granted.keys.has(key)),
      watch: (onLapse) => watchRows(decision, isStillGranted(), onLapse),
    };
  }

  [Symbol.dispose](): void {
    this.#sweeper?.cancel();
    for (const { table } of this.#tables.values()) table.close();
  }

  /** Leaves out the grants whose table is gone. Throws UNAUTHORIZED unless the token's creator may still read the others. */
  async #sourcesOf(grants: readonly MemberGrant[], rights: Rights): Promise<Source[]> {
    const { upstreams } = this.#deps.keys;
    const known = grants.filter(({ tableId }) => tableId !== '');
    await upstreams.lookFor(known.map(({ table }) => ({ topic: table, partition: 0 })));
    return known.flatMap((grant) => {
      const image = upstreams.image.topicByName(grant.table);
      if (image?.topicId !== grant.tableId) return [];
      rights.ofCreator('READ', grant.table).require('READ', 'topic', grant.table);
      return [{ grant, table: this.#open(image) }];
    });
  }

  #open(image: TopicImage): MemberTable {
    const { clock, timers, stopped } = this.#deps.keys.upstreams;
    stopped.throwIfAborted();
    const known = this.#tables.get(image.topicId)?.table;
    const table = known === undefined || known.isClosed ? new MemberTable(this.#deps, image) : known;
    this.#tables.set(image.topicId, { table, usedAtMs: clock.monotonicMs() });
    this.#sweeper ??= timers.every(sweepMs, () => this.#sweep());
    return table;
  }

  #isStale({ confirmedAtMs }: MemberTable): boolean {
    return this.#deps.keys.upstreams.clock.monotonicMs() - confirmedAtMs > staleMs;
  }

  #requireCurrent(table: MemberTable): void {
    if (table.isClosed) throw unconfirmed(table, 'it has to be read again');
    if (this.#isStale(table)) throw unconfirmed(table, 'the controllers or its leaders have not responded');
  }

  #closeChanged(): void {
    for (const { table } of this.#tables.values()) if (table.hasChanged()) table.close();
  }

  #sweep(): void {
    const { keys, config, limitLog } = this.#deps;
    const nowMs = keys.upstreams.clock.monotonicMs();
    const rowsMax = (config.keys['cache-bytes'] * memory.share) / memory.rowBytes / this.#tables.size;
    for (const [topicId, { table, usedAtMs }] of this.#tables) {
      if (!table.isWatched && nowMs - usedAtMs > idleMs) table.close();
      if (table.isClosed) this.#tables.delete(topicId);
      else if (this.#isStale(table)) table.lapseAll();
      if (table.shrinkTo(rowsMax)) {
        const text = 'the cache of memberships is full, so some are looked up again (see keys.cache-bytes)';
        limitLog.warn(text, { table: table.image.name });
      }
    }
  }
}

/** Returns undefined if the subject's rows have left a copy. */
function decide(sources: readonly Source[], prefix: string, needed: KeySelection): Decision | undefined {
  const decision: Decision = {
    granted: { keys: new Set(), prefixes: [] },
    rows: new Map(sources.map(({ table }) => [table, []])),
  };
  const finders = sources.map(({ table }) => table.rowsOf(prefix));
  if (finders.includes(undefined)) return undefined;
  const grants = (wanted: string, isPrefix: boolean): boolean =>
    sources.some(({ grant, table }, index) => {
      const row = rowKeysFor(grant, wanted, isPrefix)
        .map((key) => finders[index]?.(key))
        .find((each) => each !== undefined);
      if (row !== undefined) decision.rows.get(table)?.push(row);
      return row !== undefined;
    });
  for (const key of needed.keys) if (grants(key, false)) decision.granted.keys.add(key);
  for (const each of needed.prefixes) if (grants(each, true)) decision.granted.prefixes.push(each);
  return decision;
}

function watchRows({ rows }: Decision, isStillGranted: boolean, onLapse: () => void): () => void {
  if (!isStillGranted) onLapse();
  const stops = isStillGranted ? [...rows].map(([table, used]) => table.watch(used, onLapse)) : [];
  return () => {
    for (const stop of stops) stop();
  };
}

function sizeOf(selection: KeySelection | undefined): number {
  return selection === undefined ? -1 : selection.keys.size + selection.prefixes.length;
}

function unconfirmed({ image, problem }: MemberTable, reason: string): DomainError {
  const text = `this gateway cannot confirm the memberships in ${image.name}: ${problem ?? reason}`;
  return new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 500 });
}
