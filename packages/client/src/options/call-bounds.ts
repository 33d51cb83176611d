/** Validates the arguments of single calls, most of which take a timeout and a signal. Mistakes are INVALID_REQUEST. */
import {
  type CheckMode,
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

export const dryRunNames: readonly string[] = ['validateOnly', 'dryRun'];

/** A call that only reads can ignore a request for a dry run. */
export const readSettings: CheckSettings = { shared: dryRunNames, demands: { role: 'read' } };

/** For a call that creates or replaces something, and so cannot ignore `existenceNames`. */
export const upsertSettings: CheckSettings = { shared: [] };

/** A call that only creates or only deletes never violates these conditions. */
const existenceNames = ['ifExists', 'ifNotExists'];

export function checkArgument(name: string, value: unknown, rule: Rule): void {
  checkValue(name, value, rule, 'INVALID_REQUEST');
}

/**
 * Checks options that extend `CallBounds`. A timeout too long for a timer, such as Infinity, becomes the longest one. A
 * dry run that the call does not offer is refused, because ignoring it would make the change.
 */
export function checkCall<Options extends CallBounds>(
  mode: CheckMode,
  call: string,
  options: Options,
  rules: NoInfer<Rules<Omit<Options, keyof CallBounds>>>,
  settings: CheckSettings = {},
): Options {
  const allRules = { ...rules, ...boundsRules } as Rules<Options>;
  const offered = dryRunNames.find((name) => name in rules);
  const advice = offered === undefined ? 'it has no dry run' : `use ${offered}`;
  const hints = { dryRun: advice, validateOnly: advice, ...settings.hints };
  const { demands = { role: 'settings' } } = settings;
  const { shared = demands.role === 'settings' ? existenceNames : [] } = settings;
  const checked = checkOptions(mode, call, options, allRules, {
    ...settings,
    shared,
    demands,
    hints,
    code: 'INVALID_REQUEST',
  });
  return (checked.timeoutMs ?? 0) > timerMsMax ? { ...checked, timeoutMs: timerMsMax } : checked;
}

/** For a call that changes something. */
export function checkBounds(mode: CheckMode, call: string, bounds: CallBounds): CallBounds {
  return checkCall(mode, call, bounds, {});
}

/** For a call that only reads. */
export function checkReadBounds(mode: CheckMode, call: string, bounds: CallBounds): CallBounds {
  return checkCall(mode, call, bounds, {}, readSettings);
}

/** As an event listener, a `close` is given a signal's name or an exit code, which is not meant for it. */
export function checkCloseBounds(mode: CheckMode, bounds: CallBounds): CallBounds {
  const isFromEvent = bounds === null || (typeof bounds === 'string' && /^SIG/.test(bounds)) || bounds === (0 as never);
  return isFromEvent ? {} : checkReadBounds(mode, 'close()', bounds);
}
