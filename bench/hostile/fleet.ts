/**
 * One broker and a gateway, with a well-behaved client and a process of abusive clients. That process has the lowest
 * priority, because on a separate machine it would take no CPU time from the servers.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import {
  GoodCaller,
  HostileCallers,
  type HostileReport,
  type Latencies,
  setScene,
  shortLimits,
  topics,
} from '@fleetmq/testkit/hostile';
import { type Disturbance, disturbance, machineTime } from '../machine.ts';
import { cpuSeconds, forgetChild, forgetPeak, peakMb, rememberChild } from '../processes.ts';

const roles = ['broker', 'gateway'] as const;

/** One server's resource usage. */
export interface ServerFigures {
  /** CPU usage in cores. */
  readonly cpu: number;
  readonly peakMb: number;
}

/** One measurement interval of the well-behaved client. */
export interface Span extends Latencies, Disturbance {
  readonly broker: ServerFigures;
  readonly gateway: ServerFigures;
  /** The well-behaved client's failed calls. */
  readonly failures: readonly string[];
  /** What the abusive clients did, or undefined for a quiet interval. */
  readonly report: HostileReport | undefined;
}

export class BesetFleet implements AsyncDisposable {
  readonly kinds: readonly string[];
  readonly #fleet: TestFleet;
  readonly #hostile: HostileCallers;
  readonly #good: GoodCaller;
  readonly #doors: { readonly gateway: string; readonly broker: string };
  readonly #stack: AsyncDisposableStack;

  private constructor(
    fleet: TestFleet,
    hostile: HostileCallers,
    kinds: readonly string[],
    stack: AsyncDisposableStack,
  ) {
    this.#fleet = fleet;
    this.#hostile = hostile;
    this.kinds = kinds;
    this.#doors = { gateway: new URL(fleet.url).host, broker: fleet.brokers[0] as string };
    this.#good = stack.use(new GoodCaller(topics.good, this.#doors));
    this.#stack = stack;
  }

  static async start(dataFolder: string): Promise<BesetFleet> {
    await using stack = new AsyncDisposableStack();
    const fleet = stack.use(
      await startTestFleet({
        controllers: 1,
        brokers: 1,
        dataFolder,
        flags: { broker: shortLimits, gateway: shortLimits },
        onStarted(child) {
          rememberChild(child);
          void child.ended.then(() => forgetChild(child));
        },
      }),
    );
    const hostile = stack.use(new HostileCallers({ isMeek: true }));
    const kinds = await hostile.kinds();
    await setScene(fleet.client);
    return new BesetFleet(fleet, hostile, kinds, stack.move());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stack.disposeAsync();
  }

  quiet(seconds: number): Promise<Span> {
    return this.#span(() => sleep(seconds * 1000, undefined));
  }

  /** Measures an interval during which one kind of abusive client runs. */
  beset(kind: string, seconds: number): Promise<Span> {
    return this.#span(() => this.#hostile.run({ kind, seconds, doors: this.#doors, topic: topics.hostile }));
  }

  async #span(act: () => Promise<HostileReport | undefined>): Promise<Span> {
    await this.#good.take();
    const servers = roles.map((role) => this.#fleet.processes.member(role));
    for (const server of servers) forgetPeak(server);
    const processes = [...servers, this.#fleet.processes.member('controller'), this.#hostile, process];
    const look = () => ({ atMs: performance.now(), machine: machineTime(), cpu: processes.map(cpuSeconds) });
    const before = look();
    const report = await act();
    const latencies = await this.#good.take();
    const after = look();
    const seconds = (after.atMs - before.atMs) / 1000;
    const used = after.cpu.map((cpu, index) => cpu - (before.cpu[index] as number));
    const [broker, gateway] = servers.map((server, index) => ({
      cpu: (used[index] as number) / seconds,
      peakMb: peakMb(server),
    })) as [ServerFigures, ServerFigures];
    const own = used.reduce((sum, each) => sum + each, 0);
    const failures = this.#good.failures.splice(0);
    return { ...latencies, ...disturbance(before.machine, after.machine, own), broker, gateway, failures, report };
  }
}
