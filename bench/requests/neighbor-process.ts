/** Runs one neighbor at the lowest priority, so that it delays others through the server and not through the CPU. */
import { constants, setPriority } from 'node:os';
import { serveParent } from '../visitors/child.ts';
import { neighborKinds, type Servers } from './neighbor-work.ts';

let amount = 0;
let startMs = 0;

const api = {
  async start({ title, system, servers }: { title: string; system: 'fleet' | 'redis'; servers: Servers }) {
    setPriority(constants.priority.PRIORITY_LOW);
    startMs = performance.now();
    const work = neighborKinds.find((each) => each.title === title)?.[system];
    void work?.(servers, (more) => (amount += more));
  },
  perSecond: async (_: null) => (1_000 * amount) / (performance.now() - startMs),
};

export type NeighborApi = typeof api;

serveParent(api);
