/**
 * Lists the settings of queues that have an option and a flag. The CLI loads this at every start, so it is an entry point of its
 * own, and must not import the rest of the model.
 */
import { queueDeclarations } from './queue-settings.ts';
import type { QueueOption, QueueSetting } from './setting-declaration.ts';

export { amountAsTyped } from './setting-text.ts';

export type SettingWithOption = QueueSetting & { readonly name: string; readonly option: QueueOption };

/** In the order of their declarations. */
export const settingsWithOptions: readonly SettingWithOption[] = Object.entries<QueueSetting>(
  queueDeclarations,
).flatMap(([name, { option, ...setting }]) => (option === undefined ? [] : { ...setting, name, option }));

/** Whether the option takes `false` for the setting's default. */
export function takesFalse({ off, option }: SettingWithOption): boolean {
  return off !== undefined && option.refusesFalse !== true;
}
