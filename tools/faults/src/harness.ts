/** What the simulator shares with the chaos and power-loss runners. */
export { readArguments } from './arguments.ts';
export { exponential, streamsOf } from './random.ts';
