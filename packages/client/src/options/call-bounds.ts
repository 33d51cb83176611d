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

/** Limits how long one call may take. */
export interface CallBounds {
  /**
   * The call's timeout in milliseconds, including retries. Unless the call says otherwise, the default is the client's.
   */
  readonly timeoutMs?: number | undefined;
  /** Makes the call reject with CANCELLED. A change that was already sent may still take effect. */
  readonly signal?: AbortSignal | undefined;
}

export const boundsRules: Rules<CallBounds> = {
  timeoutMs: is.rule('0 or more milliseconds', (value) => typeof value === 'number' && value >= 0),
  signal: is.signal,
};

export const invalid = { code: 'INVALID_REQUEST' } as const;

/** For a topic, a room, a key or an ID. The cluster has the exact limits, but a request that it cannot read fails as a whole. */
export const nameRule: Rule = is.rule(
  'a string of 1 to 1024 characters',
  (name) => is.string.accepts(name) && name !== '' && (name as string).length <= 1024,
);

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
  const offered = ['validateOnly', 'dryRun'].find((name) => name in rules);
  const advice = offered === undefined ? 'it has no dry run' : `use ${offered}`;
  const hints = { dryRun: advice, validateOnly: advice, ...settings.hints };
  const checked = checkOptions(call, options, allRules, { ...settings, hints, code: 'INVALID_REQUEST' });
  return (checked.timeoutMs ?? 0) > timerMsMax ? { ...checked, timeoutMs: timerMsMax } : checked;
}

/** For a call that has no other options. */
export function checkBounds(call: string, bounds: CallBounds): CallBounds {
  return checkCall(call, bounds, {});
}

/** As an event listener, a `close` is given a signal's name or an exit code, which is not meant for it. */
export function checkCloseBounds(bounds: CallBounds): CallBounds {
  const isFromEvent = bounds === null || (typeof bounds === 'string' && /^SIG/.test(bounds)) || bounds === (0 as never);
  return isFromEvent ? {} : checkBounds('close()', bounds);
}
