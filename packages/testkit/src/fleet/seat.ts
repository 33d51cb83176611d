/**
 * The slot of one controller, broker or gateway in a test cluster. Successive incarnations use the same address and
 * disk, and each starts only after the previous one has ended.
 */
import { DomainError } from '@fleetmq/shared';

/** A controller or broker in a test cluster, which the test can stop, kill and restart. */
export interface FleetMember {
  /**
   * The node's `host:port`: a controller's internal listener or a broker's client listener. It stays the same while the
   * node is down and after a restart.
   */
  readonly address: string;
  /** True from the call to `start` until the call to `stop` or `kill`, or until the node fails on its own. */
  readonly isRunning: boolean;
  /**
   * Starts the node with its previous address and data, and resolves when it is in service. If it already is, this
   * resolves immediately. It rejects with the node's error if startup fails.
   */
  start(): Promise<void>;
  /** Shuts the node down gracefully, like SIGTERM: it first transfers its leaderships. Does nothing if it is down. */
  stop(): Promise<void>;
  /**
   * Stops the node abruptly, like SIGKILL. No other node is notified, calls in flight fail, and whatever it had written
   * stays on its disk. Does nothing if it is down.
   */
  kill(): Promise<void>;
}

interface Service {
  stop(options: { readonly handOver: boolean }): Promise<void>;
}

/** Starts an incarnation. `ending` aborts the startup, and the member calls `giveUp` after a fatal error. */
export type Begin<Member extends Service> = (ending: AbortSignal, giveUp: () => void) => Promise<Member>;

interface Life<Member> {
  readonly ending: AbortController;
  readonly started: Promise<Member>;
  /** Set once the member has started. */
  member: Member | undefined;
}

export class Seat<Member extends Service> implements FleetMember {
  readonly address: string;
  readonly #begin: Begin<Member>;
  #life: Life<Member> | undefined;
  #lastEnd: Promise<void> = Promise.resolve();

  constructor(address: string, begin: Begin<Member>) {
    this.address = address;
    this.#begin = begin;
  }

  get isRunning(): boolean {
    return this.#life !== undefined;
  }

  /** Undefined unless it is in service. */
  get member(): Member | undefined {
    return this.#life?.member;
  }

  async start(): Promise<void> {
    this.#life ??= this.#newLife();
    await this.#life.started;
  }

  stop(): Promise<void> {
    return this.#end(true);
  }

  kill(): Promise<void> {
    return this.#end(false);
  }

  #newLife(): Life<Member> {
    const ending = new AbortController();
    const start = async (): Promise<Member> => {
      await this.#lastEnd;
      try {
        life.member = await this.#begin(ending.signal, () => {
          if (this.#life === life) void this.kill();
        });
        return life.member;
      } catch (error) {
        if (this.#life === life) this.#life = undefined;
        throw error;
      }
    };
    const life: Life<Member> = { ending, started: start(), member: undefined };
    return life;
  }

  #end(handOver: boolean): Promise<void> {
    const life = this.#life;
    this.#life = undefined;
    if (life !== undefined) {
      life.ending.abort(new DomainError('SHUTTING_DOWN', `${this.address} is shutting down`));
      this.#lastEnd = life.started.then(
        (member) => member.stop({ handOver }),
        // The caller of `start` has already received the error.
        () => undefined,
      );
    }
    return this.#lastEnd;
  }
}
