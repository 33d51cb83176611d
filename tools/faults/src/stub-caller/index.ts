/** A caller that has only generated stubs. Pages import this, so it must not need Node. */
export { StubHistory, type StubRecord } from './history.ts';
export { consume } from './member.ts';
export { StubProducer } from './producer.ts';
export { asStubError, type Habits, StubError, Stubs } from './stubs.ts';
export { Transformer } from './transformer.ts';
export { type WriteStyle, writeStyles } from './writes.ts';
