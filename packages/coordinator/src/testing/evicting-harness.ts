import { Harness } from './queue-harness.ts';

/** Does what the broker's pager does, with every page that can be evicted. */
export class Evicting extends Harness {
  loadCount = 0;

  constructor(settings = {}, limits = {}) {
    super(settings, { loadedBytes: 0, ...limits });
  }

  evict() {
    // A page or a block may have to be loaded, folded or merged first.
    do {
      this.store();
      this.queue.memory.evict(new Set());
      for (const { slot } of [...this.queue.table.unfolded]) this.load(slot);
    } while (this.queue.table.hasChanges);
  }

  load(slot) {
    this.loadCount++;
    super.load(slot);
  }

  /** Takes one step of a spill, and returns false if it had ended. */
  takeStep(steps) {
    const { done, value: step } = steps.next();
    if (step?.kind === 'read') for (const read of step.reads) this.finish(read);
    if (step?.kind === 'run') this.run(step.operation);
    if (step?.kind === 'commit') this.store();
    return !done;
  }

  spill() {
    for (const steps = this.queue.spillIds(); this.takeStep(steps););
  }

  loadWhile(needed) {
    this.loaded((needs) => {
      this.queue.advance(this.moment);
      return needed(needs);
    });
  }

  pass(ms) {
    this.timeMs += ms;
    this.loadWhile((needs) => needs.maintenance());
  }

  lease(...args) {
    this.loadWhile((needs) => this.queue.schedule.next().flatMap((job) => needs.job(job)));
    return super.lease(...args);
  }
}
