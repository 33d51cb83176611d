/** Each method returns the slots that must be loaded before a test can make one step on the queue directly. */
import { slotsToLoad } from '../queues/storage/table-page.ts';

export function needsOf({ operations, loads }) {
  return {
    page: slotsToLoad,
    job: (position) => operations.job(position).missing(),
    erase: (fields) => operations.erasable(fields).missing(),
    resultWithId: (id) => operations.resultWithId(id).missing(),
    drop: (...range) => operations.drop(...range).missing(),
    maintenance: () => loads.maintenance(),
  };
}
