/**
 * A private network for one run. Each node has its own network namespace. They are joined by a bridge in a further
 * namespace, which is linked to the host's, where the clients run. The bridge is not in the host's namespace because
 * Docker's firewall rules would drop its traffic. Link faults are added and removed by name, and each updates the
 * affected nodes' firewalls.
 */
import { assert } from '@fleetmq/shared';
import { run } from './command.ts';
import { clients, type LinkFault, type NodeName, rulesetOf } from './links.ts';
import type { Slot } from './slot.ts';

/** The token bucket's burst size, and the longest that a packet waits before it is dropped. */
const bucket = ['burst', '16kb', 'latency', '400ms'];

export class PrivateNetwork {
  readonly #slot: Slot;
  readonly #nodes: readonly NodeName[];
  readonly #faults = new Map<string, LinkFault>();
  /** The ruleset last applied to each node. */
  readonly #rulesets = new Map<NodeName, string>();
  readonly #limited = new Set<NodeName>();
  #applying: Promise<void> = Promise.resolve();

  private constructor(slot: Slot, nodes: readonly NodeName[]) {
    this.#slot = slot;
    this.#nodes = nodes;
  }

  /** Creates a network of at most 200 nodes, which is removed with the slot. */
  static async create(slot: Slot, nodes: readonly NodeName[]): Promise<PrivateNetwork> {
    assert(nodes.length <= 200, `${nodes.length} nodes do not fit into a /24`);
    const network = new PrivateNetwork(slot, nodes);
    const { prefix } = slot;
    const hub = network.#hub;
    const host = [
      `netns add ${hub}`,
      `link add ${prefix} type veth peer name clients netns ${hub}`,
      `addr add ${network.addressOf(clients)}/24 dev ${prefix}`,
      `link set ${prefix} up`,
      ...nodes.map((node) => `netns add ${network.#namespaceOf(node)}`),
    ];
    await run('ip', ['-batch', '-'], host.join('\n'));
    const bridge = ['link add bridge type bridge', 'link set bridge up', 'link set clients master bridge up'];
    for (const node of nodes) {
      const name = network.#namespaceOf(node);
      bridge.push(`link add ${name} type veth peer name eth0 netns ${name}`, `link set ${name} master bridge up`);
    }
    await run('ip', ['-netns', hub, '-batch', '-'], bridge.join('\n'));
    for (const node of nodes) {
      const inside = [`addr add ${network.addressOf(node)}/24 dev eth0`, 'link set lo up', 'link set eth0 up'];
      await run('ip', ['-netns', network.#namespaceOf(node), '-batch', '-'], inside.join('\n'));
    }
    return network;
  }

  addressOf(node: NodeName): string {
    const subnet = `10.213.${this.#slot.number}`;
    if (node === clients) return `${subnet}.254`;
    const position = this.#nodes.indexOf(node);
    assert(position >= 0, `there is no node ${node}`);
    return `${subnet}.${position + 1}`;
  }

  /**
   * Returns the command prefix that runs a process on this node. The process shares the host's mounts, because a copy
   * would keep them busy.
   */
  through(node: NodeName): readonly string[] {
    return ['nsenter', `--net=/var/run/netns/${this.#namespaceOf(node)}`];
  }

  /** Resolves when the fault is in effect on all nodes. */
  inject(name: string, fault: LinkFault): Promise<void> {
    this.#faults.set(name, fault);
    return this.#apply();
  }

  heal(name: string): Promise<void> {
    this.#faults.delete(name);
    return this.#apply();
  }

  healAll(): Promise<void> {
    this.#faults.clear();
    return this.#apply();
  }

  /** Limits the node's bandwidth in each direction until `unlimit` is called. */
  async limit(node: NodeName, bytesPerSecond: number): Promise<void> {
    this.#limited.add(node);
    const rate = ['root', 'tbf', 'rate', `${Math.round(bytesPerSecond)}bps`, ...bucket];
    await this.#shape(node, 'replace', rate);
  }

  async unlimit(node: NodeName): Promise<void> {
    await this.#shape(node, 'delete', ['root']);
    this.#limited.delete(node);
  }

  isLimited(node: NodeName): boolean {
    return this.#limited.has(node);
  }

  /** tc shapes only egress traffic, so this configures both the node's end of the link and the bridge's. */
  async #shape(node: NodeName, verb: string, discipline: readonly string[]): Promise<void> {
    const name = this.#namespaceOf(node);
    await run('tc', ['-netns', name, 'qdisc', verb, 'dev', 'eth0', ...discipline]);
    await run('tc', ['-netns', this.#hub, 'qdisc', verb, 'dev', name, ...discipline]);
  }

  /** The namespace of the bridge. */
  get #hub(): string {
    return `${this.#slot.prefix}-hub`;
  }

  #namespaceOf(node: NodeName): string {
    return `${this.#slot.prefix}-${node}`;
  }

  /** Serializes updates, because two faults may start at once. */
  #apply(): Promise<void> {
    this.#applying = this.#applying.then(async () => {
      const faults = [...this.#faults.values()];
      await Promise.all(this.#nodes.map((node) => this.#applyTo(node, faults)));
    });
    return this.#applying;
  }

  async #applyTo(node: NodeName, faults: readonly LinkFault[]): Promise<void> {
    const ruleset = rulesetOf(node, faults, (each) => this.addressOf(each));
    if (this.#rulesets.get(node) === ruleset) return;
    const [program, ...parameters] = [...this.through(node), 'nft', '-f', '-'];
    await run(program as string, parameters, ruleset);
    this.#rulesets.set(node, ruleset);
  }
}
