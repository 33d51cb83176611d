/** Validates the arguments of single calls, most of which take a timeout and a signal. Mistakes are INVALID_REQUEST. */
import {
  type CheckSettings,
  checkOptions,
  checkValue,
  is,
  type Rule,
  type Rules,
  timerMsMax,
} from './check-options.ts';
import type { CallBounds } from './metadata.ts';

const boundsRules: Rules<CallBounds> = {
  timeoutMs: is.rule('0 or more milliseconds', (value) => typeof value === 'number' && value >= 0),
  signal: is.signal,
};

/** The keys of the exported types that extend `CallBounds`: a program may reuse such an object for its timeout. */
const extensionKeys = [
  'url',
  'brokers',
  'ping',
  'clientId',
  'clock',
  'auth',
  'allowPlaintextAuth',
  'tls',
  'protocol',
  'fetch',
  'partitions',
  'replicationFactor',
  'config',
  'assignments',
  'ifNotExists',
  'prefix',
  'includeInternal',
  'openOnly',
  'expectedVersion',
  'levels',
  'id',
  'diskId',
  'learnerOnly',
  'moveReplicas',
  'cancel',
  'bytesPerSecondMax',
  'sizes',
];

/** What a call that only reads accepts besides its own options. */
export const readSettings: CheckSettings = { shared: [...extensionKeys, 'validateOnly', 'dryRun'] };

export function checkArgument(name: string, value: unknown, rule: Rule): void {
  checkValue(name, value, rule, 'INVALID_REQUEST');
}

/** Checks options that extend `CallBounds`. A timeout too long for a timer, such as Infinity, becomes the longest one. */
export function checkCall<Options extends CallBounds>(
  call: string,
  options: Options,
  rules: NoInfer<Rules<Omit<Options, keyof CallBounds>>>,
  settings: CheckSettings = {},
): Options {
  const allRules = { ...rules, ...boundsRules } as Rules<Options>;
  const checked = checkOptions(call, options, allRules, { ...settings, code: 'INVALID_REQUEST' });
  return (checked.timeoutMs ?? 0) > timerMsMax ? { ...checked, timeoutMs: timerMsMax } : checked;
}

/** For a call that changes something and has no dry run: asking for one is refused, since the change would be made. */
export function checkBounds(call: string, bounds: CallBounds): CallBounds {
  const isDryRun = (key: string): boolean => Boolean((bounds as Record<string, unknown> | null)?.[key]);
  const shared = [...extensionKeys, ...['validateOnly', 'dryRun'].filter((key) => !isDryRun(key))];
  return checkCall(call, bounds, {}, { shared });
}

/** For a call that only reads. */
export function checkReadBounds(call: string, bounds: CallBounds): CallBounds {
  return checkCall(call, bounds, {}, readSettings);
}

/** As an event listener, a `close` is given a signal's name or an exit code, which is not meant for it. */
export function checkCloseBounds(bounds: CallBounds): CallBounds {
  const isFromEvent = bounds === null || (typeof bounds === 'string' && /^SIG/.test(bounds)) || bounds === (0 as never);
  return isFromEvent ? {} : checkBounds('close()', bounds);
}
