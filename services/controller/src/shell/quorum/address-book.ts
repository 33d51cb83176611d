/**
 * Resolves controller addresses from the replicated membership, falling back to `quorum.peers`, which bootstraps the
 * quorum. Once the replicated membership has any members, only those are listed.
 */
import type { Member, Membership } from '../../domain/membership.ts';
import type { PeerAddress } from '../../domain/peers.ts';

export class AddressBook {
  readonly #given: ReadonlyMap<number, PeerAddress>;
  #agreed: ReadonlyMap<number, Member> = new Map();

  /** `given` is not copied, so the caller can still correct it. */
  constructor(given: ReadonlyMap<number, PeerAddress>, membership: Membership) {
    this.#given = given;
    this.update(membership);
  }

  update({ members }: Membership): void {
    this.#agreed = new Map(members.map((each) => [each.controllerId, each]));
  }

  get(controllerId: number): PeerAddress | undefined {
    const agreed = this.#agreed.get(controllerId);
    return agreed === undefined || agreed.port === 0 ? this.#given.get(controllerId) : agreed;
  }

  /** Returns the addresses, sorted by ID. */
  addresses(): readonly PeerAddress[] {
    const ids = this.#agreed.size > 0 ? this.#agreed.keys() : this.#given.keys();
    return [...ids].map((id) => this.get(id)).filter((address) => address !== undefined);
  }
}
