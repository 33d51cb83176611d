/**
 * The revoked subjects of a `SecurityImage`. There can be far more of them than of all other entries, so they are kept
 * apart, and a change costs the same however many there are.
 */
import type { MetadataEvent } from './events.ts';
import { type SubjectRevocationEntry, securityKey } from './security.ts';
import { compareText } from './values.ts';

export class SubjectRevocations {
  /** In the order of their last change, which makes sorting by version cheap. */
  readonly #entries = new Map<string, SubjectRevocationEntry>();
  readonly #counts = new Map<string, number>();

  get size(): number {
    return this.#entries.size;
  }

  countOf(principal: string): number {
    return this.#counts.get(principal) ?? 0;
  }

  get(key: string): SubjectRevocationEntry | undefined {
    return this.#entries.get(key);
  }

  /** Oldest first. */
  list(): SubjectRevocationEntry[] {
    return [...this.#entries.values()].sort(
      (left, right) => left.version - right.version || compareText(securityKey(left), securityKey(right)),
    );
  }

  put(entry: SubjectRevocationEntry): void {
    const key = securityKey(entry);
    this.remove(key);
    this.#entries.set(key, entry);
    this.#counts.set(entry.principal, this.countOf(entry.principal) + 1);
  }

  remove(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    const count = this.countOf(entry.principal) - 1;
    if (count === 0) this.#counts.delete(entry.principal);
    else this.#counts.set(entry.principal, count);
  }
}

/** Whether the event adds or expires a subject's revocation, which concerns nothing but that subject's calls. */
export function isOfRevokedSubject(event: MetadataEvent): boolean {
  if (event.kind === 'security-removed') return event.key.startsWith('subject-revocation:');
  return event.kind === 'security-changed' && event.entry.kind === 'subject-revocation';
}
