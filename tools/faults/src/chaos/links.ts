/**
 * Combines all active faults into a firewall ruleset for each node: which links are cut in which direction, and which
 * nodes lose packets. This file generates the rules as text, and network.ts applies them.
 *
 * A cut link drops packets silently, like a broken cable. They are dropped on arrival or, on the way to clients, on
 * departure.
 */

/** For example `c1`, `b1` or `gw`. `clients` stands for every process in the host's namespace. */
export type NodeName = string;

export const clients: NodeName = 'clients';

export interface Cut {
  readonly from: NodeName;
  readonly to: NodeName;
  /** Makes the node `to` reset connections instead of dropping their packets. */
  readonly refuses?: boolean;
}

export interface Loss {
  readonly node: NodeName;
  /** The share of inbound and outbound packets to drop, from 0 to 100. */
  readonly percent: number;
}

export interface LinkFault {
  readonly cuts?: readonly Cut[];
  readonly losses?: readonly Loss[];
}

/** Cuts every link between the two sides in both directions. */
export function cutBetween(one: readonly NodeName[], other: readonly NodeName[]): readonly Cut[] {
  return one.flatMap((left) =>
    other.flatMap((right) => [
      { from: left, to: right },
      { from: right, to: left },
    ]),
  );
}

/** Cuts the links in one direction only. */
export function cutToward(from: readonly NodeName[], to: readonly NodeName[]): readonly Cut[] {
  return from.flatMap((left) => to.map((right) => ({ from: left, to: right })));
}

/** Returns the nft script that atomically replaces this node's rules. */
export function rulesetOf(node: NodeName, faults: readonly LinkFault[], addressOf: (node: NodeName) => string): string {
  const cuts = faults.flatMap((fault) => fault.cuts ?? []);
  const losses = faults.flatMap((fault) => fault.losses ?? []).filter((loss) => loss.node === node);
  const incoming = cuts
    .filter(({ to }) => to === node)
    .map(
      ({ from, refuses }) =>
        `ip saddr ${addressOf(from)} ${refuses ? 'meta l4proto tcp reject with tcp reset' : 'drop'}`,
    );
  const outgoing = cuts
    .filter(({ from, to }) => from === node && to === clients)
    .map(({ to }) => `ip daddr ${addressOf(to)} drop`);
  const lossy = losses.map(({ percent }) => `numgen random mod 100 < ${percent} drop`);
  const chain = (hook: string, rules: readonly string[]): string =>
    `  chain ${hook} {\n    type filter hook ${hook} priority 0;\n${rules.map((rule) => `    ${rule}\n`).join('')}  }\n`;
  const unique = (rules: readonly string[]): string[] => [...new Set(rules)];
  const table = `${chain('input', unique([...incoming, ...lossy]))}${chain('output', unique([...outgoing, ...lossy]))}`;
  return `table inet fmq\ndelete table inet fmq\ntable inet fmq {\n${table}}\n`;
}
