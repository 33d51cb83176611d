/**
 * Resolves a scoped processor for a job, as Nest's router resolves a controller for a request. Each attempt is a request, and
 * `REQUEST` is the job. The application's `ContextIdStrategy` decides which jobs share durable providers. Those outlive the job,
 * so their `REQUEST` is the strategy's payload, if it has one.
 */
import { type ContextId, ContextIdFactory, ModuleRef, type ModulesContainer, REQUEST } from '@nestjs/core';
import { logger } from './connection.ts';

type Module = NonNullable<ReturnType<ModulesContainer['get']>>;
export type Provider = NonNullable<ReturnType<Module['providers']['get']>>;

/** Returns a function that gives the same instance whenever it gets the same job. */
export function perJob<Instance>(processor: Provider): (job: object) => Promise<Instance> {
  const durables = durableProvidersOf(processor);
  const instances = new WeakMap<object, Promise<Instance>>();
  let hasWarned = false;

  const separateContext = (reason: string): ContextId => {
    if (!hasWarned) logger.warn(`a job of ${processor.name} shares no durable providers: ${reason}`);
    hasWarned = true;
    return ContextIdFactory.create();
  };

  /** A strategy is global. One that was written for HTTP requests alone must neither fail every job nor put all into one tenant. */
  const contextOf = (job: object): ContextId => {
    try {
      const context = ContextIdFactory.getByRequest(job);
      const isAnonymous = durables.some((provider) => isDefaultTenant(context, provider));
      return isAnonymous ? separateContext('the ContextIdStrategy found no tenant') : context;
    } catch (error) {
      return separateContext(`the ContextIdStrategy failed with ${String(error)}`);
    }
  };

  const create = async (job: object): Promise<Instance> => {
    const context = contextOf(job);
    if (context.payload !== undefined) {
      addPayload(job, context.payload);
      for (const provider of durables) await createForTenant(provider, context);
    }
    return await resolve(processor, context, job);
  };

  return (job) => {
    const instance = instances.get(job) ?? create(job);
    instances.set(job, instance);
    return instance;
  };
}

/** Whether the context has the tenant that the strategy gives to an HTTP request without any headers. */
function isDefaultTenant(context: ContextId, { token }: Provider): boolean {
  const host = { token, isTreeDurable: true };
  const tenant = context.getParent?.(host);
  try {
    return tenant !== undefined && tenant === ContextIdFactory.getByRequest({ headers: {} }).getParent?.(host);
  } catch {
    // The strategy has found something in the job that such a request lacks.
    return false;
  }
}

/** Nest copies the payload into a request too. A job keeps its own fields, such as `id` and `key`. */
function addPayload(job: object, payload: unknown): void {
  if (typeof payload !== 'object' || payload === null) return;
  const fields = Object.entries(payload).filter(([name]) => !(name in job));
  Object.assign(job, Object.fromEntries(fields));
}

/** Returns the outermost durable providers among a processor and its dependencies. */
function durableProvidersOf(processor: Provider): Provider[] {
  const durables: Provider[] = [];
  // Iterating over a Set also visits the entries that are added meanwhile.
  const reached = new Set([processor]);
  for (const provider of reached) {
    if (provider.token === REQUEST || provider.isDependencyTreeStatic()) continue;
    if (provider.isDependencyTreeDurable() && !provider.isTransient) durables.push(provider);
    else for (const dependency of dependenciesOf(provider)) reached.add(dependency);
  }
  return durables;
}

/** An optional parameter that nothing provides leaves a gap in Nest's list. */
function dependenciesOf(provider: Provider): Provider[] {
  const parameters = provider.getCtorMetadata() ?? [];
  const properties = (provider.getPropertiesMetadata() ?? []).map(({ wrapper }) => wrapper);
  return [...parameters, ...properties].filter((dependency) => dependency?.host !== undefined);
}

/**
 * Creates a durable provider unless its tenant has it. Older versions of Nest have one `REQUEST` for a whole context, so in the
 * job's own context the provider would keep its tenant's first job.
 */
async function createForTenant(provider: Provider, jobContext: ContextId): Promise<void> {
  const { getParent = () => jobContext, payload } = jobContext;
  if (getParent({ token: provider.token, isTreeDurable: true }) === jobContext) return;
  const context = ContextIdFactory.create();
  context.getParent = (host) => {
    const parent = getParent(host);
    return parent === jobContext ? context : parent;
  };
  await resolve(provider, context, payload);
}

function resolve<Instance>({ host, token }: Provider, context: ContextId, request: unknown): Promise<Instance> {
  const moduleRef = (host as Module).getProviderByKey<ModuleRef>(ModuleRef).instance;
  moduleRef.registerRequestByContextId(request, context);
  return moduleRef.resolve(token, context, { strict: true });
}
