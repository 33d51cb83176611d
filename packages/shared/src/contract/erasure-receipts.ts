/** The table in which `fleetmq erase` records its runs. A broker that finds it knows that an erasure may be pending. */
export const receiptsTopic = 'fleetmq-erasures';
