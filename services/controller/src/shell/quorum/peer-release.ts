/** Keeps a controller from starting in a quorum that runs too old a release, so that the cluster continues without it. */
import { requireRecentRelease } from '../../domain/feature-levels.ts';
import type { ControllerNode } from '../node.ts';
import type { AskAt } from '../node-members.ts';

/** Throws UNSUPPORTED_VERSION. The first response decides, so a peer that is down does not delay the start. */
export async function checkPeerRelease(node: ControllerNode, ask: AskAt): Promise<void> {
  const peers = node.addresses.addresses().filter(({ controllerId }) => controllerId !== node.controllerId);
  const asking = new AbortController();
  const first = await Promise.any(peers.map((peer) => ask(peer, asking.signal))).catch(() => undefined);
  asking.abort();
  if (first !== undefined) requireRecentRelease(`controller ${first.controllerId}`, first.features);
}
