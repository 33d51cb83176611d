/**
 * Decides which cluster a command talks to and as whom. Flags override the environment, which overrides the context.
 *
 * A context applies only to its own addresses, so `--url` or `FLEETMQ_URL` can never direct its password or token elsewhere.
 */
import { listItems } from '../arguments/parse.ts';
import { UsageError } from '../failure.ts';
import { type Context, ContextStore, unknownContext } from './context-store.ts';
import {
  checkSettings,
  type Environment,
  type Settings,
  settingsFrom,
  settingsInEnvironment,
  withHomeExpanded,
} from './settings.ts';

export interface TargetOptions extends Settings {
  readonly context?: string | undefined;
}

export interface Target {
  /** Has exactly one of `url` and `brokers`. */
  readonly settings: Settings;
  /** From `FLEETMQ_PASSWORD`. */
  readonly password: string | undefined;
  /** From `FLEETMQ_TOKEN`. */
  readonly token: string | undefined;
  /** The selected context, if it applies to the addresses. */
  readonly context: { readonly name: string; readonly stored: Context } | undefined;
  /** Whether the context supplies the identity, so that its stored session may be used. */
  readonly isContextIdentity: boolean;
}

interface Layer extends Settings {
  readonly password?: string | undefined;
  readonly token?: string | undefined;
}

/** The context that `--context` or `FLEETMQ_CONTEXT` names. */
export function namedContext(env: Environment, options: TargetOptions): string | undefined {
  return options.context ?? (env['FLEETMQ_CONTEXT'] || undefined);
}

/** With `mayCreate`, a named context need not exist, and one for other addresses than the flags' is ignored. */
export async function resolveTarget(
  env: Environment,
  options: TargetOptions,
  { mayCreate = false } = {},
): Promise<Target> {
  const flags = settingsFrom((name) => options[name]);
  const variables = environmentLayer(env);
  const store = new ContextStore(env);
  const named = namedContext(env, options);
  const name = named ?? (await store.currentName());
  const stored = name === undefined ? undefined : await store.find(name);
  if (name !== undefined && stored === undefined && !mayCreate) throw unknownContext(name);

  const defaultUrl = `${(flags.tlsCa ?? variables.tlsCa) === undefined ? 'http' : 'https'}://127.0.0.1:7600`;
  const layers = options.context === undefined ? [flags, variables, stored] : [flags, stored, variables];
  const address = layers.find((layer) => layer !== undefined && addressOf(layer) !== '') ?? { url: defaultUrl };
  const applies = name !== undefined && stored !== undefined && isWithin(addressOf(address), addressOf(stored));
  const isOverridden = address === flags && (mayCreate || options.context === undefined);
  if (named !== undefined && stored !== undefined && !applies && !isOverridden) {
    throw new UsageError(
      `context "${named}" is for ${addressOf(stored)}, not for ${addressOf(address)}`,
      address === flags ? 'give either the context or the address' : 'unset FLEETMQ_URL or FLEETMQ_CONTEXT',
    );
  }

  const context: Layer = applies ? stored : {};
  const { password, token, ...credentials } = chooseCredentials(flags, variables, context);
  const tlsCa = flags.tlsCa ?? variables.tlsCa ?? context.tlsCa;
  const merged: Settings = { url: address.url, brokers: address.brokers, tlsCa, ...credentials };
  const isOtherIdentity =
    [flags, variables].some(namesIdentity) && (merged.user === undefined || merged.user !== context.user);
  return {
    settings: withHomeExpanded(merged),
    password,
    token,
    context: applies ? { name, stored } : undefined,
    isContextIdentity: applies && !isOtherIdentity,
  };
}

/** The gateways or brokers, separated by commas. */
export function addressOf({ url, brokers }: Settings): string {
  return url ?? brokers ?? '';
}

/** Whether every one of `addresses` is among `allowed`. Different names for one host count as different addresses. */
export function isWithin(addresses: string, allowed: string): boolean {
  const split = (list: string): string[] => listItems(list).map((address) => address.replace(/\/+$/, ''));
  return split(addresses).every((address) => split(allowed).includes(address));
}

function environmentLayer(env: Environment): Layer {
  for (const name of ['FLEETMQ_PASSWORD', 'FLEETMQ_TOKEN']) {
    if (env[name] && env[`${name}_FILE`])
      throw new UsageError(`both ${name} and ${name}_FILE are set`, 'unset one of them');
  }
  const secrets = { password: env['FLEETMQ_PASSWORD'] || undefined, token: env['FLEETMQ_TOKEN'] || undefined };
  return { ...settingsInEnvironment(env), ...secrets };
}

function namesIdentity({ user, token, tokenFile, tlsCert, tlsKey }: Layer): boolean {
  return (user ?? token ?? tokenFile ?? tlsCert ?? tlsKey) !== undefined;
}

/** The first layer that names a user, token or certificate decides who logs in. Only the user's password can come from another. */
function chooseCredentials(...layers: readonly [flags: Layer, variables: Layer, context: Layer]): Layer {
  const identity = layers.find(namesIdentity) ?? {};
  const { user, token, tokenFile, tlsCert, tlsKey } = identity;
  const isUsable = (layer: Layer): boolean => layer === layers[0] || (layer.user ?? user) === user;
  const hasPassword = (layer: Layer): boolean => (layer.password ?? layer.passwordFile) !== undefined;
  // A password in the environment is overridden, like the user that it belongs to, by a token or certificate among the flags.
  const candidates = user === undefined && identity === layers[0] ? [identity] : layers;
  const { password, passwordFile } = candidates.find((layer) => hasPassword(layer) && isUsable(layer)) ?? {};
  checkSettings({ user, tlsCert, tlsKey, tokenFile: tokenFile ?? token, passwordFile: passwordFile ?? password });
  return { user, token, tokenFile, tlsCert, tlsKey, password, passwordFile };
}
