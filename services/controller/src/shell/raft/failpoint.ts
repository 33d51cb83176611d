/** Failpoints between the Raft driver's steps, at which a test can pause or stop a node. */
export type Failpoint = 'before-persist' | 'after-persist' | 'before-send' | 'before-apply' | 'after-apply';

export type Failpoints = (point: Failpoint) => void | Promise<void>;
