/** The security entries of a `MetadataImage`, which alone changes them. */
import { type SecurityEntry, type SecurityId, type SecurityKind, securityKey } from './security.ts';
import { SubjectRevocations } from './subject-revocations.ts';
import { compareText } from './values.ts';

type EntryOf<Kind extends SecurityKind> = Extract<SecurityEntry, { readonly kind: Kind }>;

export class SecurityImage {
  readonly #entries = new Map<string, SecurityEntry>();
  readonly #subjects = new SubjectRevocations();
  readonly #lists = new Map<SecurityKind, readonly SecurityEntry[]>();
  #revision = 0;

  /** Increases with every change other than of a revoked subject, so that a cached decision can tell whether it is still valid. */
  get revision(): number {
    return this.#revision;
  }

  get revokedSubjects(): Omit<SubjectRevocations, 'put' | 'remove'> {
    return this.#subjects;
  }

  has(key: string): boolean {
    return this.#entries.has(key) || this.#subjects.get(key) !== undefined;
  }

  get<Id extends SecurityId>(id: Id): EntryOf<Id['kind']> | undefined {
    const entries = id.kind === 'subject-revocation' ? this.#subjects : this.#entries;
    return entries.get(securityKey(id)) as EntryOf<Id['kind']> | undefined;
  }

  /**
   * ACLs and revoked subjects in the order of creation, and other kinds by key.
   * Returns the same array until an entry of this kind changes.
   */
  list<Kind extends SecurityKind>(kind: Kind): readonly EntryOf<Kind>[] {
    const list = this.#lists.getOrInsertComputed(kind, () =>
      kind === 'subject-revocation' ? this.#subjects.list() : this.#sorted(kind),
    );
    return list as readonly EntryOf<Kind>[];
  }

  #sorted(kind: SecurityKind): SecurityEntry[] {
    return [...this.#entries]
      .filter(([, entry]) => entry.kind === kind)
      .sort(([leftKey, left], [rightKey, right]) =>
        left.kind === 'acl' && right.kind === 'acl' ? left.sequence - right.sequence : compareText(leftKey, rightKey),
      )
      .map(([, entry]) => entry);
  }

  /** Every entry, in an order that depends on the contents alone. */
  all(): readonly SecurityEntry[] {
    const kinds = ['user', 'acl', 'quota', 'token-key', 'revocation', 'subject-revocation'] as const;
    return ([] as SecurityEntry[]).concat(...kinds.map((kind) => this.list(kind)));
  }

  put(entry: SecurityEntry): void {
    if (entry.kind === 'subject-revocation') this.#subjects.put(entry);
    else this.#entries.set(securityKey(entry), entry);
    this.#changed(entry);
  }

  remove(key: string): void {
    const entry = this.#entries.get(key) ?? this.#subjects.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    this.#subjects.remove(key);
    this.#changed(entry);
  }

  #changed({ kind }: SecurityEntry): void {
    this.#lists.delete(kind);
    if (kind !== 'subject-revocation') this.#revision++;
  }
}

export type SecurityView = Omit<SecurityImage, 'put' | 'remove'>;
