import { Harness } from './queue-harness.ts';

const level21 = { hasJobOptions: true, hasJobUpdates: true };

/** Does what the broker's pager does, with every page that can be evicted. */
export class Evicting extends Harness {
  loadCount = 0;

  constructor(settings = {}, limits = {}) {
    super({ ...level21, ...settings }, { loadedBytes: 0, ...limits });
  }

  evict() {
    this.store();
    this.queue.paging.evict(new Set());
  }

  load(slot) {
    this.loadCount++;
    super.load(slot);
  }

  loadWhile(standIns) {
    this.queue.advance(this.moment);
    for (let [job] = standIns(); job !== undefined; [job] = standIns()) {
      this.load(this.queue.table.slotOf(job));
      this.queue.advance(this.moment);
    }
  }

  pass(ms) {
    this.timeMs += ms;
    this.loadWhile(() => this.queue.dueStandIns());
  }

  lease(...args) {
    this.loadWhile(() => this.queue.nextJobs().filter(({ standsFor }) => standsFor));
    return super.lease(...args);
  }
}
