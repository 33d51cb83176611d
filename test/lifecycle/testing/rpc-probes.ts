/** Calls every RPC of the contract on every listener, as a caller that is allowed to. */
import { type DescMethod, fromBinary, toJsonString } from '@bufbuild/protobuf';
import { AuthService } from '@fleetmq/gen/client/auth';
import { ErrorResponseSchema } from '@fleetmq/gen/common/errors';
import { WatchMetadataResponseSchema } from '@fleetmq/gen/controller/cluster';
import { Health } from '@fleetmq/gen/grpc/health/v1/health';
import { createLaneTransport, type LaneTransport } from '@fleetmq/rpc';
import { encodeSubject } from '@fleetmq/security';
import { rules } from '@fleetmq/security/gate';
import { errorCatalogue, errorName, isDomainError } from '@fleetmq/shared';
import { methods } from '../../contract/testing/contract.ts';
import type { HeldCluster } from './held-cluster.ts';
import { type Outcome, objectsIn, type Probe } from './probe.ts';
import { type ClusterFacts, expectationsOf, requestsOf } from './rpc-requests.ts';

const connectTimeoutMs = 120_000;

/** The transports are closed with `stack`. */
export async function rpcProbes(cluster: HeldCluster, facts: ClusterFacts, stack: AsyncDisposableStack) {
  const callers = await credentialsOf(cluster, facts);
  const probes: Probe[] = [];
  for (const [listener, baseUrl] of Object.entries(cluster.urls)) {
    const openers = new Map<string, ReturnType<typeof openerOf>>();
    for (const [position, method] of methods.entries()) {
      const caller = callerOf(method, listener);
      if (caller === undefined) continue;
      // One connection would not accept all the calls at once.
      const key = `${caller} ${position % 3}`;
      if (!openers.has(key))
        openers.set(key, openerOf(stack.use(createLaneTransport({ baseUrl, connectTimeoutMs, ...callers[caller] }))));
      for (const [index, request] of requestsOf(method, facts).entries()) {
        const name = `${method.parent.name}.${method.name} #${index}`;
        const open = (signal: AbortSignal) => openers.get(key)(method, request, signal);
        probes.push({ name, method, listener, open, ...expectationsOf(method, cluster.security !== undefined) });
      }
    }
  }
  return probes;
}

function callerOf(method: DescMethod, listener: string): string | undefined {
  const { clients, nodes } = rules.get(method);
  if (listener === 'controller' || listener === 'broker-internal')
    return clients === undefined ? nodes?.[0] : 'forwarded';
  if (clients === undefined) return undefined;
  // The session must outlast the walk.
  return method === AuthService.method.logout ? 'leaving' : 'session';
}

/** Returns the transport options of each kind of caller. */
async function credentialsOf({ security, urls }: HeldCluster, { login }: ClusterFacts) {
  if (security === undefined) return {};
  const { ca, user } = security;
  const certified = async (identity) => ({ tls: { ca, ...(await security.issue(identity)) } });
  await using anonymous = createLaneTransport({ baseUrl: urls.gateway, tls: { ca } });
  const request = { mechanism: 'PLAIN', authData: Buffer.from(login) };
  const logIn = async () => {
    const { message } = await anonymous.unary(
      AuthService.method.authenticate,
      undefined,
      undefined,
      undefined,
      request,
    );
    const authorization = `Bearer ${Buffer.from(message.sessionToken).toString('base64url')}`;
    return { tls: { ca }, headers: () => ({ authorization }) };
  };
  const subject = encodeSubject({ principal: `User:${user}`, groups: [], host: '127.0.0.1' });
  const gateway = await certified({ node: { role: 'gateway' } });
  return {
    session: await logIn(),
    leaving: await logIn(),
    forwarded: { ...gateway, headers: () => ({ 'fleetmq-caller': subject }) },
    gateway,
    broker: await certified({ node: { role: 'broker' } }),
    controller: await certified({ node: { role: 'controller' } }),
  };
}

function openerOf(transport: LaneTransport) {
  let arrived: Promise<unknown> | undefined;
  return async (method: DescMethod, request: Uint8Array, signal: AbortSignal) => {
    const stream = transport.rawBidi(method, { signal });
    // The response to a later call on the connection shows that the server has all those that were opened together.
    arrived ??= Promise.resolve().then(() => {
      arrived = undefined;
      return transport.rawUnary(Health.method.list, new Uint8Array(), {});
    });
    await arrived;
    return () => finish(stream, method, request);
  };
}

async function finish(stream, { output }: DescMethod, request: Uint8Array): Promise<Outcome> {
  try {
    sendUnlessEnded(stream, request);
    for await (const bytes of stream.responses) {
      const response = fromBinary(output, bytes);
      // A controller names the other controllers before it refuses a watch.
      if (output === WatchMetadataResponseSchema && response.snapshot === undefined) continue;
      return { errors: [...objectsIn(response)].flatMap(errorsIn), response: toJsonString(output, response) };
    }
    return { errors: [] };
  } catch (error) {
    if (!isDomainError(error)) throw error;
    return { errors: [error] };
  } finally {
    stream.close();
  }
}

/** A stopping server may end a stream before its first request. The responses then tell how it ended. */
function sendUnlessEnded(stream, request: Uint8Array): void {
  try {
    stream.send(request);
    stream.end();
  } catch (error) {
    if (!isDomainError(error) || error.message !== 'the call has ended') throw error;
  }
}

/** The contract has three ways to put errors inside a response. */
function errorsIn({ $typeName, code, message, retriable, errorCode, errorMessage, results = [] }) {
  if ($typeName === ErrorResponseSchema.typeName) return [{ code: errorName(code), message, retriable }];
  const numbers = [errorCode, results].flat().filter((each) => typeof each === 'number' && each !== 0);
  return numbers
    .map(errorName)
    .map((name) => ({ code: name, message: errorMessage, retriable: retriable || errorCatalogue[name].retriable }));
}
