/**
 * The brokers that Kafka clients see, which are gateways. Any of them serves every partition and group, so a leader is only advice.
 * Gateways that know the same peers give the same advice, and a peer that comes or goes moves only its own share (rendezvous hashing).
 */
import { partitionOfKey } from '@fleetmq/shared';

export interface BrokerAddress {
  readonly host: string;
  readonly port: number;
}

export interface KafkaBroker extends BrokerAddress {
  readonly nodeId: number;
}

/** The ID of the only broker, unless all gateways are advertised. */
export const soleNodeId = 0;

const utf8 = new TextEncoder();
const hashOf = (text: string): number => partitionOfKey(utf8.encode(text), 1_000_000_000);

/** The ID follows from the address, so it survives a restart, and gateways behind one balancer are one broker. */
export function brokerAt({ host, port }: BrokerAddress): KafkaBroker {
  return { nodeId: 1 + hashOf(`${host}:${port}`), host, port };
}

export class KafkaBrokers {
  /** Sorted by ID, and never empty. */
  readonly all: readonly KafkaBroker[];
  readonly #leaders: readonly KafkaBroker[];
  readonly #listers: readonly KafkaBroker[];
  readonly #ownId: number;

  /**
   * A gateway that does not lead stays listed, because a client forgets every address that is not.
   * `listers` are the brokers that every client knows by now, of which there is at least one.
   */
  constructor(brokers: readonly KafkaBroker[], ownId: number, mayLead = true, listers = brokers) {
    this.all = [...new Map(brokers.map((each) => [each.nodeId, each])).values()].sort((a, b) => a.nodeId - b.nodeId);
    this.#leaders = this.all.filter(({ nodeId }) => mayLead || this.all.length === 1 || nodeId !== ownId);
    this.#listers = listers;
    this.#ownId = ownId;
  }

  get controllerId(): number {
    return (this.#leaders[0] as KafkaBroker).nodeId;
  }

  get description(): string {
    return `Kafka clients see only broker${this.all.length > 1 ? 's' : ''} ${this.all.map(({ nodeId }) => nodeId).join(', ')}`;
  }

  /** ID 0 always counts, because tools and scripts have it as their default. */
  has(nodeId: number): boolean {
    return nodeId === soleNodeId || this.all.some((each) => each.nodeId === nodeId);
  }

  /** Returns the broker for a group, a transactional ID or a topic's partition. */
  brokerOf(name: string, partition = 0): KafkaBroker {
    return this.#leaders[winnerOf(this.#leaders, name, partition)] as KafkaBroker;
  }

  /** Clients add up the groups and transactions of all brokers that they know, so exactly one lists each. */
  lists(name: string): boolean {
    return this.#listers[winnerOf(this.#listers, name, 0)]?.nodeId === this.#ownId;
  }

  /** Returns the leader's ID and then those of the next brokers, which repeat if there are too few. */
  replicasOf(topic: string, partition: number, count: number): number[] {
    const first = winnerOf(this.#leaders, topic, partition);
    return Array.from(
      { length: count },
      (_, index) => (this.#leaders[(first + index) % this.#leaders.length] as KafkaBroker).nodeId,
    );
  }

  hasReplica(topic: string, partition: number, count: number): boolean {
    return this.all.length === 1 || this.replicasOf(topic, partition, count).includes(this.#ownId);
  }
}

/** Returns an index into `brokers`. */
function winnerOf(brokers: readonly KafkaBroker[], name: string, partition: number): number {
  if (brokers.length === 1) return 0;
  const seed = mix(hashOf(name) + partition);
  const weights = brokers.map(({ nodeId }) => mix(seed ^ nodeId));
  return weights.indexOf(Math.max(...weights));
}

/** MurmurHash3's finalizer. */
function mix(value: number): number {
  const first = Math.imul(value ^ (value >>> 16), 0x85eb_ca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2_ae35);
  return (second ^ (second >>> 16)) >>> 0;
}
