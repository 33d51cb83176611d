/** One visit: a guest starts a new client, pursues one activity for a limited time, and closes the client. */
import { fromBinary } from '@bufbuild/protobuf';
import { TokenClaimsSchema } from '@fleetmq/gen/controller/tokens';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { SimProcess } from '../../process.ts';
import { openClient } from '../clients/open-client.ts';
import { attempt } from '../operations.ts';
import { transportsOf } from '../transports.ts';
import { clientAddress, clientListener, type FleetWorld, gatewayUrl, internalListener, urlOf } from '../world.ts';
import { type Activity, isDenial, type Route } from './activities.ts';
import type { Guest } from './identities.ts';
import type { AccessLedger } from './ledger.ts';

export interface VisitPlan {
  readonly guest: Guest;
  readonly activity: Activity;
  readonly route: Route;
  readonly topic: string;
  readonly group: string;
  readonly transactionalId: string;
  /** The broker that direct calls go to. */
  readonly brokerId: number;
  readonly lastsMs: number;
  readonly endsAtFirstRecord: boolean;
  /** When the guest's token, if it has one, is logged out. Default: never. */
  readonly logoutAfterMs?: number | undefined;
}

const pauseMs = 300;

export function describeVisit({ guest, activity, route }: Pick<VisitPlan, 'guest' | 'activity' | 'route'>): string {
  return `${guest.name}: ${activity.name} at the ${route}`;
}

/** Resolves with undefined if the guest wrote or read a record, and otherwise with the reason why not. */
export async function visit(world: FleetWorld, ledger: AccessLedger, plan: VisitPlan): Promise<string | undefined> {
  const { counts, trace } = world;
  let hasProgressed = false;
  let reason = 'no record in time';
  trace.note(`visit of ${describeVisit(plan)}: ${plan.topic}, ${plan.group}, ${plan.transactionalId}`);
  try {
    await runVisit(world, ledger, plan, () => {
      hasProgressed = true;
    });
  } catch (error) {
    if (!isDomainError(error)) throw error;
    reason = `${error.code}: ${error.message}`;
    if (isDenial(error)) counts.add('guests denied');
    if (isDenial(error) && hasProgressed) counts.add('guests denied in the middle of a visit');
  }
  if (hasProgressed) counts.add(`guests served: ${plan.activity.name}, ${plan.route}`);
  return hasProgressed ? undefined : reason;
}

async function runVisit(world: FleetWorld, ledger: AccessLedger, plan: VisitPlan, onRecord: () => void): Promise<void> {
  const { time } = world.scheduler;
  const { guest, route, logoutAfterMs } = plan;
  const token = await createToken(world, guest);
  if (token !== undefined && logoutAfterMs !== undefined) {
    // Another client logs out, because the visit's own would forget the token.
    const logOut = () => openClient(world, guest.number, true, undefined, token).logout();
    time.after(logoutAfterMs, () => void attempt(world, 'tokens logged out', logOut));
  }
  const process = new SimProcess({ name: `guest-${guest.name}`, time });
  const client = openClient(world, guest.number, route === 'gateway', process, token);
  const ending = new AbortController();
  const close = (): Promise<void> => client.close({ timeoutMs: 2_000 });
  const end = (): void => {
    if (ending.signal.aborted) return;
    ending.abort(new DomainError('CANCELLED', 'the visit is over'));
    void attempt(world, 'guests that left', close);
  };
  time.after(plan.lastsMs, end);
  try {
    await plan.activity.run({
      ...plan,
      ledger,
      client,
      token,
      sessionId: token === undefined ? undefined : sessionIdOf(token),
      startedAtMs: time.nowMs,
      transport: transportsOf(world, process, clientAddress + guest.number)(urlFor(plan)),
      signal: ending.signal,
      pause: () => time.pass(pauseMs),
      progressed() {
        onRecord();
        if (plan.endsAtFirstRecord) end();
      },
    });
  } finally {
    end();
  }
}

/** Tokens come from the gateway, whose clock does not jump. */
async function createToken(world: FleetWorld, { tokens }: Guest): Promise<string | undefined> {
  if (tokens === undefined) return undefined;
  await using creator = openClient(world, tokens.creator.number, true);
  return (await creator.createToken({ scope: tokens.scope, timeoutMs: 2_000 })).token;
}

/** The claims are between the key ID and the HMAC. */
function sessionIdOf(token: string): string {
  return fromBinary(TokenClaimsSchema, Buffer.from(token, 'base64url').subarray(4, -32)).sessionId;
}

function urlFor({ route, brokerId }: VisitPlan): string {
  return route === 'gateway' ? gatewayUrl : urlOf((route === 'broker' ? clientListener : internalListener) + brokerId);
}
