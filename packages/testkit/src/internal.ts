/** Internal to FleetMQ's own packages. Any release may change or remove these names. Pages import this, so it must not need Node. */
export { StubHistory, type StubRecord } from './stub-caller/history.ts';
export { consume } from './stub-caller/member.ts';
export { StubProducer } from './stub-caller/producer.ts';
export { asStubError, checked, type Habits, StubError, Stubs } from './stub-caller/stubs.ts';
export { Transformer } from './stub-caller/transformer.ts';
export { type WriteStyle, writeStyles } from './stub-caller/writes.ts';
