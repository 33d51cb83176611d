/**
 * Keeps a client the user of its first token. Tabs share their cookies, so a token function returns another user's tokens once
 * that user has logged in from any tab, and the client must neither read nor write with those.
 */
import { DomainError } from '@fleetmq/shared';

/** What WhoAmI reports of a token. Only an end user's token has a subject. */
interface TokenOwner {
  readonly principal?: string | undefined;
  readonly subject?: string | undefined;
}

export class FirstUser {
  #user: TokenOwner | undefined;

  /** With `subject`, even the first token must be that end user's. */
  constructor(subject: string | undefined) {
    if (subject !== undefined) this.#user = { subject };
  }

  /** Throws UNAUTHENTICATED for another user's token. An end user's tokens may come from different backends. */
  admit(owner: TokenOwner): void {
    this.#user ??= owner;
    const { subject, principal } = this.#user;
    const isSame = subject ? owner.subject === subject : !owner.subject && owner.principal === principal;
    if (isSame) return;
    const text = `the token now belongs to another user than ${subject || principal}: reload the page, or connect again`;
    throw new DomainError('UNAUTHENTICATED', text);
  }
}
