/** Tries the remedies of a fault on the start of the file, so that an error offers none that is known to fail. */

import { findLayout, type LoadRemedy, ReadFault } from '@fleetmq/record/rows';
import { Table } from './csv-table.ts';
import type { CsvOptions } from './options.ts';

/** Returns any other error as it is. */
export function withTriedRemedies(error: unknown, sample: Uint8Array, isLast: boolean, options: CsvOptions): unknown {
  if (!(error instanceof ReadFault)) return error;
  const helps = ({ option, value, and }: LoadRemedy): boolean => {
    if (option === 'encoding') return true;
    const changed = { ...options, [option]: value, ...(and && { [and.option]: and.value }) };
    let rows = 0;
    try {
      const layout = findLayout(sample, isLast, changed);
      if (layout !== undefined) new Table(layout, changed, () => rows++).push(sample, isLast);
      return true;
    } catch (next) {
      if (!(next instanceof ReadFault)) throw next;
      // A file can have a second fault, which is no reason to withhold the remedy for the first.
      const isUnrelated = next.remedies.some((each) => ['encoding', 'quoting', 'skipFooter'].includes(each.option));
      const isHeaderDoubt = option === 'quoting' && next.remedies.some((each) => each.option === 'columns');
      return next.line !== error.line && (rows > 0 || isUnrelated || isHeaderDoubt);
    }
  };
  return error.withRemedies(error.remedies.filter(helps));
}
