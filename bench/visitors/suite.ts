/** The `visitors` suite: what end users' live pages cost FleetMQ, Centrifugo, Socket.IO and a bare Node server. */
import type { Suite } from '../suite.ts';
import { compareSystems } from './comparison.ts';
import { measureAnswers, measureOneRoom, measureSmallRooms } from './loads.ts';
import { measureTable } from './table.ts';

export const visitorsSuite: Suite = {
  name: 'visitors',
  title: 'Visitors',
  about:
    'The `visitors` suite compares a secured `fleetmq server` with Centrifugo, Socket.IO and a bare `node:http2` server. ' +
    "CPU time and memory are the server's alone, and lower is better. **Only FleetMQ stores messages on disk.** The others " +
    'keep recent messages in memory, and lose them in a restart.',
  cases: [
    {
      name: 'one-room',
      method:
        "2,000 visitors are in one room. Each message is sent when everyone has the previous one. Memory is the growth of the server's resident size since its start, at the end of each round of 200 B.",
      measure: (options) => compareSystems(options, measureOneRoom),
    },
    {
      name: 'small-rooms',
      method:
        "2,000 visitors enter 500 rooms, 50 at a time and an equal share in each round, and get their room's last 20 messages. Their tokens are created beforehand. The rooms then get messages in turn, each when the previous one has arrived.",
      measure: (options) => compareSystems(options, measureSmallRooms),
    },
    {
      name: 'answers',
      method:
        "200 answers have one reader each, and get 50 chunks of 32 B a second, whether or not the server keeps up. FleetMQ's are the compact chunks of running jobs, which it sends to a reader at most 20 times a second. The other systems have a room for each answer, and send each chunk at once.",
      measure: (options) => compareSystems(options, measureAnswers),
    },
  ],
  extraCases: [{ name: 'table', method: 'Each of 1,000 clients opens 10 keys of a million.', measure: measureTable }],
};
