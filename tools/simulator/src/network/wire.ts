/**
 * Carries simulated calls as bytes over links (`links.ts`). Connect's transport (`network.ts`) and the lane (`lane.ts`)
 * are built on it.
 *
 * A lost request leaves its caller waiting until the deadline, and a packet to a port with no listener is refused. A
 * killed process resets its connections, whereas one that loses power sends nothing. A stream stays in order, as in
 * TCP, and breaks when one of its packets meets a cut.
 */
import type { DescMethod } from '@bufbuild/protobuf';
import { type Call, headerReader, type PeerConnection } from '@fleetmq/rpc';
import { DomainError, isDomainError } from '@fleetmq/shared';
import type { Scheduled, VirtualTime } from '../clock.ts';
import type { SimProcess } from '../process.ts';
import { type Endpoint, overTheWire } from './endpoint.ts';
import { Flow } from './flow.ts';
import type { Links } from './links.ts';
import { type CallEnds, connectionLost, type OpenCall, OpenCalls } from './open-calls.ts';
import { AsyncQueue } from './queue.ts';

export interface WireOptions {
  readonly time: VirtualTime;
  readonly links: Links;
  readonly endpointAt: (address: number) => Endpoint | undefined;
  readonly connectionOf: (from: number, to: number) => PeerConnection;
  /** Observes arriving packets for the trace. */
  readonly onPacket: ((from: number, to: number, method: DescMethod, bytes: Uint8Array) => void) | undefined;
  /** How long a stream over a cut link takes to fail. */
  readonly breakMs: number;
  /** How long PINGs take to detect a silent peer, or undefined if no PINGs are sent. */
  readonly keepaliveMs: number | undefined;
  readonly breaksOnLoss: boolean;
}

export interface WireCall extends CallEnds {
  readonly method: DescMethod;
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

export interface UnaryWireCall<Answer> extends WireCall {
  readonly bytes: Uint8Array;
  /** Called when the request reaches a running process. */
  readonly onArrival?: () => void;
  /** Decodes the response for the caller. Called once, when the response is sent. */
  readonly decode: (bytes: Uint8Array) => Answer;
  /** Called when the response reaches the caller. */
  readonly onAnswer?: (answer: Answer) => void;
}

export interface StreamWireCall extends WireCall {
  /** The maximum bytes in flight in one direction. */
  readonly windowBytes: number;
}

export interface WireStream {
  readonly answers: AsyncQueue<Uint8Array>;
  /** The flow from the client to the server. */
  readonly requests: Flow;
  /** Half-closes the stream after the requests already sent. */
  readonly end: () => void;
  /** Why the stream ended, or undefined while it is open. */
  readonly over: { readonly error: DomainError | undefined } | undefined;
  /** Cancels the stream at the caller and notifies the server. */
  cancel(reason: DomainError): void;
}

export class Wire {
  readonly #options: WireOptions;
  readonly #calls: OpenCalls;

  constructor(options: WireOptions) {
    this.#options = options;
    this.#calls = new OpenCalls(options.links, options.time);
  }

  /** Drops all open calls at the end of the run. */
  close(): void {
    this.#calls.close();
  }

  /** Call this when a process ends. With `isSilent`, peers are not notified and half-open connections time out. */
  ended(process: SimProcess, isSilent: boolean): void {
    const { breakMs, keepaliveMs } = this.#options;
    this.#calls.ended(process, isSilent ? breakMs : undefined);
    // The connection reset from a killed process may also be lost.
    if (keepaliveMs !== undefined) this.#later(() => this.#calls.lostServer(process));
  }

  /** Called when a link is cut. PINGs detect the cut if it lasts. */
  cut(from: number, to: number): void {
    if (this.#options.keepaliveMs === undefined) return;
    this.#later(() => {
      if (this.#options.links.isCut(from, to)) this.#calls.lostLink(from, to);
    });
  }

  reset(from: number, to: number): void {
    this.#calls.lostLink(from, to);
  }

  /** Called when a process is paused. PINGs detect the pause if it lasts. */
  paused(process: SimProcess): void {
    if (this.#options.keepaliveMs === undefined) return;
    this.#later(() => {
      if (process.isPaused) this.#calls.lostServer(process);
    });
  }

  unary<Answer>(call: UnaryWireCall<Answer>): Promise<Answer> {
    const { from, to, process, method, bytes, signal } = call;
    const { links, onPacket } = this.#options;
    return new Promise((resolve, reject) => {
      const open = this.#calls.begin(call, reject);
      if (open === undefined) return;
      const send = (source: number, target: number, arrive: () => void): void => {
        if (!links.send(source, target, arrive) && this.#options.breaksOnLoss) this.#later(() => this.#break(open));
      };
      const deliver = (endpoint: Endpoint): void => {
        open.server = endpoint.process;
        onPacket?.(from, to, method, bytes);
        call.onArrival?.();
        const responded = endpoint.respond(this.#accept(endpoint, open, call), bytes);
        void responded
          .catch((error: DomainError) => error)
          .then((outcome) => {
            if (!endpoint.process.isAlive || open.isGone) return;
            if (isDomainError(outcome)) {
              send(to, from, () => process.run(() => open.fail(overTheWire(outcome))));
              return;
            }
            const answer = call.decode(outcome);
            send(to, from, () =>
              process.run(() => {
                onPacket?.(to, from, method, outcome);
                call.onAnswer?.(answer);
                if (open.settle()) resolve(answer);
              }),
            );
          });
      };
      if (signal?.aborted) return;
      send(from, to, () => this.#arrive(open, deliver));
    });
  }

  stream(call: StreamWireCall): WireStream {
    const { from, to, windowBytes } = call;
    const { links } = this.#options;
    let over: WireStream['over'];
    const answers = new AsyncQueue<Uint8Array>((taken) => answerFlow.taken(taken));
    const finish = (error: DomainError | undefined): void => {
      over = { error };
      requestFlow.drop();
      answers.end(error);
    };
    const open = this.#calls.begin(call, (error) => finish(reasonOf(error)));
    const broken = (): void => this.#break(open);
    const up = links.ordered(from, to, broken);
    const down = links.ordered(to, from, broken);
    // Until the server accepts the stream, incoming messages wait in its socket.
    const atServer = (work: () => void): void => {
      if (open?.server === undefined) work();
      else open.server.run(work);
    };
    const atClient = (work: () => void): void => down(() => open?.client.run(work));
    const requests = new AsyncQueue<Uint8Array>((taken) => requestFlow.taken(taken));
    const requestFlow = new Flow({
      windowBytes,
      transmit: (message) => up(() => atServer(() => requests.push(message))),
      returnCredit: (bytes) => atClient(() => requestFlow.onCredit(bytes)),
    });
    const answerFlow = new Flow({
      windowBytes,
      transmit: (message) =>
        atClient(() => {
          this.#options.onPacket?.(to, from, call.method, message);
          answers.push(message);
        }),
      returnCredit: (bytes) => up(() => atServer(() => answerFlow.onCredit(bytes))),
    });
    const answered = (error: DomainError | undefined): void =>
      answerFlow.finish(() =>
        atClient(() => {
          if (open?.settle() === true) finish(error);
        }),
      );
    if (open !== undefined) {
      const serve = (endpoint: Endpoint): void => {
        void this.#serveStream(endpoint, open, { call, requests, answerFlow, end: answered });
      };
      up(() => this.#arrive(open, serve));
    }
    return {
      answers,
      requests: requestFlow,
      end: () => requestFlow.finish(() => up(() => atServer(() => requests.end()))),
      get over() {
        return over;
      },
      cancel: (reason) => open?.giveUp(reason),
    };
  }

  async #serveStream(
    endpoint: Endpoint,
    open: OpenCall,
    stream: {
      readonly call: StreamWireCall;
      readonly requests: AsyncQueue<Uint8Array>;
      readonly answerFlow: Flow;
      readonly end: (error: DomainError | undefined) => void;
    },
  ): Promise<void> {
    const { call, requests, answerFlow } = stream;
    open.server = endpoint.process;
    const served = this.#accept(endpoint, open, call, (error) => {
      requests.end(error);
      if (open.isGone) answerFlow.drop();
    });
    let end: DomainError | undefined;
    try {
      for await (const bytes of endpoint.stream(served, requests)) {
        // A handler that outlives its process must not send anything.
        if (!endpoint.process.isAlive) return;
        answerFlow.send(bytes);
        if (answerFlow.waitingBytes > 0) await answerFlow.drained(0);
      }
    } catch (error) {
      end = overTheWire(error);
    }
    if (endpoint.process.isAlive && !open.isGone) stream.end(end);
  }

  #accept(
    endpoint: Endpoint,
    open: OpenCall,
    call: WireCall,
    onEnd: (error: DomainError | undefined) => void = () => undefined,
  ): Call {
    const source = {
      connection: this.#options.connectionOf(call.from, call.to),
      header: headerReader(call.headers),
      onEnd,
    };
    return open.servedBy(endpoint.open(call.method, source, call.timeoutMs));
  }

  #break(open: OpenCall | undefined): void {
    if (open === undefined) return;
    const { time, breakMs } = this.#options;
    time.after(breakMs, () => open.client.run(() => open.fail(connectionLost())));
    time.after(breakMs, () => open.abort(connectionLost()));
  }

  #arrive(open: OpenCall, deliver: (endpoint: Endpoint) => void): void {
    const endpoint = this.#options.endpointAt(open.to);
    if (endpoint === undefined || !endpoint.process.isAlive) {
      this.#refuse(open);
      return;
    }
    // Set the target of PINGs now, because a paused process may die before it accepts the call.
    if (this.#options.keepaliveMs !== undefined) open.server = endpoint.process;
    endpoint.process.run(() => deliver(endpoint));
  }

  #refuse(open: OpenCall): void {
    const refuse = (): void => open.client.run(() => open.fail(refused(open.to)));
    this.#options.links.send(open.to, open.from, refuse);
    if (this.#options.keepaliveMs !== undefined) this.#later(refuse);
  }

  #later(work: () => void): Scheduled {
    return this.#options.time.after(this.#options.keepaliveMs as number, work);
  }
}

function reasonOf(error: unknown): DomainError {
  return isDomainError(error) ? error : new DomainError('CANCELLED', 'the call was cancelled', { cause: error });
}

function refused(to: number): DomainError {
  const cause = { code: 'ECONNREFUSED' };
  return new DomainError('NOT_AVAILABLE', `nothing is listening at ${to}`, { outcomeUnknown: false, cause });
}
