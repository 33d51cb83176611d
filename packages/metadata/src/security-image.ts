/** The security entries of a `MetadataImage`, which alone changes them. */
import { type SecurityEntry, type SecurityId, type SecurityKind, securityKey } from './security.ts';
import { compareText } from './values.ts';

type EntryOf<Kind extends SecurityKind> = Extract<SecurityEntry, { readonly kind: Kind }>;

export class SecurityImage {
  readonly #entries = new Map<string, SecurityEntry>();
  readonly #lists = new Map<SecurityKind, readonly SecurityEntry[]>();
  #revision = 0;

  /** Increases with every change, so that a cached decision can tell whether it is still valid. */
  get revision(): number {
    return this.#revision;
  }

  has(key: string): boolean {
    return this.#entries.has(key);
  }

  get<Id extends SecurityId>(id: Id): EntryOf<Id['kind']> | undefined {
    return this.#entries.get(securityKey(id)) as EntryOf<Id['kind']> | undefined;
  }

  /**
   * ACLs in the order of creation, and other kinds by key. Returns the same array until an entry of this kind changes.
   */
  list<Kind extends SecurityKind>(kind: Kind): readonly EntryOf<Kind>[] {
    let list = this.#lists.get(kind);
    if (list === undefined) {
      list = [...this.#entries]
        .filter(([, entry]) => entry.kind === kind)
        .sort(([leftKey, left], [rightKey, right]) =>
          left.kind === 'acl' && right.kind === 'acl' ? left.sequence - right.sequence : compareText(leftKey, rightKey),
        )
        .map(([, entry]) => entry);
      this.#lists.set(kind, list);
    }
    return list as readonly EntryOf<Kind>[];
  }

  /** Every entry, in an order that depends on the contents alone. */
  all(): readonly SecurityEntry[] {
    return (['user', 'acl', 'quota', 'token-key', 'revocation'] as const).flatMap((kind) => this.list(kind));
  }

  put(entry: SecurityEntry): void {
    this.#entries.set(securityKey(entry), entry);
    this.#changed(entry);
  }

  remove(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    this.#changed(entry);
  }

  #changed({ kind }: SecurityEntry): void {
    this.#lists.delete(kind);
    this.#revision++;
  }
}

export type SecurityView = Omit<SecurityImage, 'put' | 'remove'>;
