/**
 * Puts a listener's routes behind the gate. The listener admits each call by its headers, before it reads the request.
 * The wrapped handlers check what the request names, and admit the call themselves if no listener has.
 * A decoded request is frozen before that check, so a typed handler serves the request that was checked.
 * In open mode, every call is admitted and only quotas apply.
 */
import { type DescMethod, type JsonObject, type Message, ScalarType, toJson } from '@bufbuild/protobuf';
import type { Gate, GateCall, ServiceRoutes } from '@fleetmq/rpc';
import type { Caller } from '@fleetmq/security';
import { freezeRequest, isSubjectRevoked } from '@fleetmq/security';
import { DomainError, isDomainError, type Relay, relaying } from '@fleetmq/shared';
import type { AccessGate, Credentials } from './access-gate.ts';
import { type Admission, admissionKey, unrestrictedAdmission } from './admission.ts';
import {
  type Context,
  decoded,
  gateCallOf,
  type Handler,
  streamsRequests,
  streamsResponses,
  wrapHandlers,
} from './handlers.ts';
import { ruleOf } from './rule-table.ts';
import { StreamGuard } from './stream-guard.ts';
import { throttled } from './throttle.ts';

interface Listener {
  readonly gate: AccessGate;
  readonly admit: Gate;
  /** Undefined on an internal listener. */
  readonly credentials: Credentials | undefined;
}

export function protectClientRoutes(
  gate: AccessGate,
  credentials: Credentials,
  routes: readonly ServiceRoutes[],
): readonly ServiceRoutes[] {
  const metered = routes.map((each) => wrapHandlers(each, (method, handler) => throttled(gate, method, handler)));
  return protect({ gate, credentials, admit: (call) => gate.admitClient(call, credentials) }, metered);
}

export function protectInternalRoutes(gate: AccessGate, routes: readonly ServiceRoutes[]): readonly ServiceRoutes[] {
  return protect({ gate, credentials: undefined, admit: (call) => gate.admitNode(call) }, routes);
}

/**
 * Admits a call that a node makes for a client of another protocol, who logged in once for the whole connection. With
 * `request`, the resources that it names are checked too, and it is frozen. Throws UNAUTHORIZED.
 */
export function admitCall(gate: AccessGate, caller: Caller | undefined, call: GateCall, request?: unknown): void {
  if (gate.options.mode === 'open') {
    call.values.set(admissionKey, unrestrictedAdmission);
    return;
  }
  if (caller === undefined) throw new DomainError('UNAUTHENTICATED', 'the client has not logged in');
  void gate.admitClient(call, { authenticate: () => caller, isValid: () => true });
  if (request !== undefined)
    gate.checkRequest(call, call.values.get(admissionKey) as Admission, freezeRequest(request));
}

function protect(listener: Listener, routes: readonly ServiceRoutes[]): readonly ServiceRoutes[] {
  if (listener.gate.options.mode === 'open') return routes.map((each) => wrapHandlers(each, admitAll));
  return routes.map((each) => ({
    ...wrapHandlers(each, (method, handler) => guarded(listener, method, handler)),
    gate: listener.admit,
  }));
}

function admitAll(_method: DescMethod, handler: Handler): Handler {
  return (input, context) => {
    context.values.set(admissionKey, unrestrictedAdmission);
    return handler(input, context);
  };
}

function guarded(listener: Listener, method: DescMethod, handler: Handler): Handler {
  if (ruleOf(method).clients === 'anyone') return handler;
  if (streamsResponses(method)) {
    async function* stream(relay: Relay<unknown>, input: unknown, context: Context): AsyncGenerator<undefined> {
      using call = new GuardedCall(listener, await admitted(listener, method, context), context);
      try {
        yield* relay((call.start(handler, input) as AsyncIterable<unknown>)[Symbol.asyncIterator]());
      } catch (error) {
        call.fail(error);
      }
      call.succeed();
    }
    return (input, context) => relaying((relay) => stream(relay, input, context));
  }
  return async (input, context) => {
    using call = new GuardedCall(listener, await admitted(listener, method, context), context);
    try {
      const response = await call.start(handler, input);
      call.succeed();
      return response;
    } catch (error) {
      return call.fail(error);
    }
  };
}

async function admitted({ admit }: Listener, method: DescMethod, context: Context): Promise<GateCall> {
  const call = gateCallOf(method, context);
  if (call.values.get(admissionKey) === undefined) await admit(call);
  return call;
}

/** After these errors, a change may have been made all the same. */
const inconclusiveCodes: ReadonlySet<string> = new Set(['TIMEOUT', 'CANCELLED', 'SHUTTING_DOWN']);

class GuardedCall implements Disposable {
  readonly #gate: AccessGate;
  readonly #call: GateCall;
  readonly #context: Context;
  readonly #admission: Admission;
  readonly #isAudited: boolean;
  readonly #guard: StreamGuard | undefined;
  /** The request of an audited call, until it is known to have changed nothing. */
  #change: Message | undefined;
  #outcome: 'done' | 'unknown' = 'unknown';

  constructor({ gate, credentials }: Listener, call: GateCall, context: Context) {
    this.#gate = gate;
    this.#call = call;
    this.#context = context;
    this.#admission = call.values.get(admissionKey) as Admission;
    // A gateway only forwards a change, and the node that makes it writes the line.
    const isMadeHere = credentials === undefined || gate.options.auditsClientChanges === true;
    this.#isAudited = ruleOf(call.method).isAudited === true && isMadeHere;
    if (call.method.methodKind !== 'unary' && this.#admission.rights.restriction !== undefined) {
      this.#guard = new StreamGuard(gate, this.#admission, credentials, context);
    }
  }

  start(handler: Handler, input: unknown): unknown {
    const context = this.#guard?.context ?? this.#context;
    if (!streamsRequests(this.#call.method)) return handler(this.#checked(input), context);
    this.#guard?.throwIfEnded();
    return handler(this.#eachChecked(input as AsyncIterable<unknown>), context);
  }

  succeed(): void {
    if (streamsResponses(this.#call.method)) this.#guard?.throwIfEnded();
    else this.#assertNotRevoked();
    this.#outcome = 'done';
  }

  /** A long poll must not return what was written after its token was revoked. */
  #assertNotRevoked(): void {
    const { caller } = this.#admission;
    if (caller?.endUser === undefined || ruleOf(this.#call.method).traffic !== 'consume') return;
    if (isSubjectRevoked(this.#gate.options.metadata().security, caller))
      throw new DomainError('UNAUTHENTICATED', "the call's token has been revoked: authenticate again");
  }

  fail(error: unknown): never {
    if (isDomainError(error) && !error.outcomeUnknown && !inconclusiveCodes.has(error.code)) this.#change = undefined;
    this.#guard?.throwIfEnded();
    throw error;
  }

  [Symbol.dispose](): void {
    this.#guard?.[Symbol.dispose]();
    if (this.#change === undefined) return;
    const request = withoutSecrets(this.#call.method, this.#change);
    if (request['validate_only'] !== true)
      this.#gate.audit.change({ ...this.#admission.source, request, outcome: this.#outcome });
  }

  /** Produce and fetch requests are not decoded here: their handlers check each topic. */
  #checked(input: unknown): unknown {
    this.#guard?.throwIfEnded();
    const { method } = this.#call;
    const { needs, sender } = ruleOf(method);
    if (needs === undefined && sender === undefined && !this.#isAudited) return input;
    const request = decoded(method, input);
    // A raw handler gets only the bytes, so freezing this copy would protect nothing.
    if (needs !== undefined && request === input) freezeRequest(request);
    this.#gate.checkRequest(this.#call, this.#admission, request);
    if (this.#isAudited) this.#change = request as Message;
    return input;
  }

  async *#eachChecked(requests: AsyncIterable<unknown>): AsyncGenerator<unknown> {
    for await (const request of requests) yield this.#checked(request);
  }
}

/** Salts and keys are the only bytes in audited requests. */
function withoutSecrets({ input }: DescMethod, request: Message): JsonObject {
  const json = toJson(input, request, { useProtoFieldName: true }) as JsonObject;
  for (const { name, scalar } of input.fields) {
    if (scalar === ScalarType.BYTES || name === 'version') delete json[name];
  }
  return json;
}
