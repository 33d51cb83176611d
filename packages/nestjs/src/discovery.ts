/** Finds the processors and queues among an application's providers. */
import { DomainError, type Job } from '@fleetmq/client/node';
import type { ModulesContainer } from '@nestjs/core';
import { type JobProcessor, labelOf, type ProcessorLabel } from './decorators.ts';
import { type Provider, perJob } from './job-scope.ts';
import { check } from './options.ts';

export type Instance = JobProcessor<unknown, unknown>;

export interface FoundProcessor extends ProcessorLabel {
  readonly name: string;
  /** A job's handler and its events get the same instance. */
  instanceFor(job: Job<unknown, unknown>): Instance | Promise<Instance>;
}

/** Returns the instances that the application's modules provide under a token. */
export function instancesOf(modules: ModulesContainer, token: Provider['token']): unknown[] {
  return [...modules.values()].flatMap(({ providers }) => providers.get(token) ?? []).map(({ instance }) => instance);
}

/** A class that several modules provide counts once. Throws if a queue has two classes. */
export function findProcessors(modules: ModulesContainer): FoundProcessor[] {
  const types = new Map<string, unknown>();
  const found: FoundProcessor[] = [];
  for (const module of modules.values()) {
    for (const provider of module.providers.values()) {
      const type = classOf(provider);
      const label = labelOf(type);
      if (label === undefined || provider.isAlias || types.get(label.queue) === type) continue;
      const { name } = type as { name: string };
      const other = found.find(({ queue }) => queue === label.queue);
      if (other !== undefined) {
        const text = `${other.name} and ${name} both process queue ${label.queue}, so each would get some of its jobs: give each its own queue`;
        throw new DomainError('INVALID_CONFIG', text);
      }
      types.set(label.queue, type);
      const instanceFor = isSingleton(provider) ? singleton(provider, name) : perJob<Instance>(provider);
      found.push({ ...label, name, instanceFor });
    }
  }
  return found;
}

function isSingleton(provider: Provider): boolean {
  return provider.isDependencyTreeStatic() && !provider.isTransient;
}

function classOf(provider: Provider): unknown {
  if (isSingleton(provider)) return provider.instance?.constructor;
  // A scoped factory has not run yet, so only its token can name the class.
  return provider.inject ? provider.token : provider.metatype;
}

function singleton(provider: Provider, name: string): FoundProcessor['instanceFor'] {
  const instance = provider.instance as Instance;
  check(typeof instance.process === 'function', `${name}.process`, 'a method', instance.process);
  return () => instance;
}
