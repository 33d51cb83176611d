/**
 * Keeps the deprecated `Queue.needs` of release 0.7.0 working. Each method returns the slots that must be loaded for one
 * operation.
 */

import type { Results } from '../results/results.ts';
import { slotsToLoad } from '../storage/table-page.ts';
import type { JobPosition, NewJob, QueueMoment } from '../values.ts';
import type { Loads } from './loads.ts';
import type { Operations } from './operations.ts';

export interface Needs extends Pick<Loads, 'maintenance' | 'read'> {
  page(page: Parameters<typeof slotsToLoad>[0]): readonly number[];
  job(position: JobPosition): readonly number[];
  cancel(position: JobPosition): readonly number[];
  erase(fields: NewJob): readonly number[];
  result(position: JobPosition): readonly number[];
  fate(position: JobPosition, fields?: NewJob): readonly number[];
  id(id: string): readonly number[];
  resultWithId(id: string): readonly number[];
  add(fields: NewJob): readonly number[];
  drop(partition: number, startOffset: number, endOffset: number): readonly number[];
  purge(partition: number, endOffset: number): readonly number[];
}

export function needsOf(queue: { operations: Operations; loads: Loads; results: Results }, moment: QueueMoment): Needs {
  const { operations, loads, results } = queue;
  return {
    page: slotsToLoad,
    job: (position) => operations.job(position).missing(),
    cancel: (position) => operations.cancellable(position).missing(),
    erase: (fields) => operations.erasable(fields).missing(),
    result: (position) => slotsToLoad(results.evictedBlockOf(position)),
    fate: (position, fields) => operations.lookup(position, moment, fields).missing(),
    id: (id) => operations.withId(id, moment).missing(),
    resultWithId: (id) => operations.resultWithId(id).missing(),
    add: (fields) => operations.add(fields).missing(),
    drop: (...range) => operations.drop(...range).missing(),
    purge: (...end) => operations.purge(...end).missing(),
    maintenance: (overdueMax) => loads.maintenance(overdueMax),
    read: (slot) => loads.read(slot),
  };
}
