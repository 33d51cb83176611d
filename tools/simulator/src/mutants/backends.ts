/** Mutants of Pull, and the list of the "backends" scenario. */
import { PullCall, PullMember } from '@fleetmq/gateway/sim';
import { backends } from '../fleet/backends/seed.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, together } from './mutant.ts';
import { workMutants } from './work.ts';

/** Makes each Pull take a further step once it has read its messages. */
function afterReading(step: (member: PullMember) => Promise<unknown>): () => void {
  const members = new WeakMap<object, PullMember>();
  return together(
    method(PullMember.prototype, 'resume').withArguments((args, member) => {
      members.set(member.cursor, member);
      return args;
    }),
    method(PullCall.prototype, 'run').withAnswer(async (running) => {
      const pulled = await running;
      const member = pulled.cursor && members.get(pulled.cursor);
      // The member would notice messages in its page, and the simulator's own checks would then not be tested.
      const pieces = (pulled.pieces as Uint8Array[]).splice(0);
      if (member !== undefined) await step(member);
      return { ...pulled, pieces };
    }),
  );
}

export const backendMutants: readonly FleetMutant[] = [
  {
    name: 'pull-commits-on-delivery',
    about: 'Pull commits the messages that it returns, instead of waiting for their cursor',
    caughtBy: 'a group skips no message',
    fixed: backends(1),
    apply: () => afterReading((member) => member.commit()),
  },
  {
    name: 'pull-releases-during-handling',
    about: 'Pull releases a revoked partition while its messages are with the caller',
    caughtBy: 'joining and leaving repeat no message',
    fixed: backends(3),
    apply: () => afterReading((member) => member.beat()),
  },
  ...workMutants,
];
