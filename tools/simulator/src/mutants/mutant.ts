/**
 * A mutant is a deliberate bug that shows whether the simulator's checks work. The product has no switch for any of
 * them: a mutant either patches methods of classes or wraps the ports of a node. Patches affect the whole thread until
 * they are undone, so a thread runs one mutant at a time.
 */
import { type NodePorts, StateMachine } from '@fleetmq/controller/sim';
import type { Entry } from '@fleetmq/raft';
import { assert } from '@fleetmq/shared';
import type { ClusterTwists } from '../controllers/cluster.ts';
import type { ControllersScript } from '../controllers/stage.ts';
import type { SeedPart } from '../seed.ts';

/** What the mutants of all scenarios have in common. */
export interface MutantBase {
  readonly name: string;
  /** The bug, with the guarantee or the known defect of another system that it stands for, if any. */
  readonly about: string;
  /**
   * The only failure that counts as catching it: the name of a safety or liveness check or, where the product's own
   * guard stops the node first, a pattern for that error.
   */
  readonly caughtBy: string | { readonly crash: RegExp };
  /** Where the search starts, to save time. The default is 1. A mutant that few seeds catch needs a script instead. */
  readonly seed?: number;
  /** Patches classes and returns a function that undoes the patches. */
  readonly apply?: () => () => void;
}

export interface Mutant extends MutantBase {
  readonly twists?: ClusterTwists;
  /** Seed overrides that expose the mutant. */
  readonly fixed?: SeedPart;
  /** Replaces the random faults, if few seeds would create the situation that exposes the mutant. */
  readonly script?: ControllersScript;
}

type Method = (this: never, ...args: never[]) => unknown;

/** Replaces a method of a class, and returns a function that restores it. `make` receives the original. */
export function patch<Instance extends object, Name extends keyof Instance>(
  prototype: Instance,
  name: Name,
  make: (real: Instance[Name] & Method) => Instance[Name],
): () => void {
  const real = prototype[name];
  assert(typeof real === 'function', `there is no method ${String(name)} to patch`);
  prototype[name] = make(real as Instance[Name] & Method);
  return () => {
    prototype[name] = real;
  };
}

type ArgumentsOf<Member> = Member extends (...args: infer Arguments) => unknown ? Arguments : never;
type AnswerOf<Member> = Member extends (...args: never[]) => infer Answer ? Answer : never;

interface RealMethod<Instance, Arguments extends unknown[], Answer> {
  withArguments(change: (args: Arguments, instance: Instance) => Arguments): () => void;
  withAnswer(change: (answer: Answer, instance: Instance) => Answer): () => void;
  /** Changes the value that an async method resolves with. */
  withAwaited(change: (answer: Awaited<Answer>, args: Arguments) => Awaited<Answer>): () => void;
}

/** Wraps a method of a class to change its arguments or its result. Each wrapper returns an undo function. */
export function method<Instance extends object, Name extends keyof Instance>(
  prototype: Instance,
  name: Name,
): RealMethod<Instance, ArgumentsOf<Instance[Name]>, AnswerOf<Instance[Name]>> {
  type Arguments = ArgumentsOf<Instance[Name]>;
  type Answer = AnswerOf<Instance[Name]>;
  const wrap = (work: (call: (args: Arguments) => Answer, args: Arguments, instance: Instance) => unknown) =>
    patch(prototype, name, (real) => {
      const wrapped = function (this: Instance, ...args: unknown[]): unknown {
        return work((given) => Reflect.apply(real, this, given) as Answer, args as Arguments, this);
      };
      return wrapped as Instance[Name];
    });
  return {
    withArguments: (change) => wrap((call, args, instance) => call(change(args, instance))),
    withAnswer: (change) => wrap((call, args, instance) => change(call(args), instance)),
    withAwaited: (change) => wrap(async (call, args) => change(await call(args), args)),
  };
}

/** Replaces a getter of a class, and returns a function that restores it. `make` receives the original value. */
export function patchGetter<Instance extends object, Name extends keyof Instance>(
  prototype: Instance,
  name: Name,
  make: (value: Instance[Name], instance: Instance) => Instance[Name],
): () => void {
  const real = Object.getOwnPropertyDescriptor(prototype, name) as PropertyDescriptor;
  assert(real?.get !== undefined, `there is no getter ${String(name)} to patch`);
  Object.defineProperty(prototype, name, {
    ...real,
    get(this: Instance) {
      return make(real.get?.call(this) as Instance[Name], this);
    },
  });
  return () => Object.defineProperty(prototype, name, real);
}

/** Combines the undo functions of several patches. */
export function together(...undos: readonly (() => void)[]): () => void {
  return () => {
    for (const undo of undos) undo();
  };
}

/** Changes each command entry before it is applied, identically on every node. */
export function patchCommands(change: (entry: Entry, machine: StateMachine) => Entry): () => void {
  return method(StateMachine.prototype, 'apply').withArguments(([entry], machine) => {
    const hasCommand = entry.type === 'EntryNormal' && entry.data.length > 0;
    return [hasCommand ? change(entry, machine) : entry];
  });
}

export function liar(test: RegExp): ClusterTwists {
  return {
    disk: (state) => {
      state.liesAbout = (path) => test.test(path);
    },
  };
}

export function twist(change: (ports: NodePorts) => Partial<NodePorts>): ClusterTwists {
  return { ports: (ports) => ({ ...ports, ...change(ports) }) };
}
