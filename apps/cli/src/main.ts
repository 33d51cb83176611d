#!/usr/bin/env node
/** The `fleetmq` program. It sets the exit code instead of calling `process.exit`, which could cut off pending output. */
import { run } from './program.ts';
import { processTerminal } from './terminal.ts';

process.exitCode = await run(processTerminal(), process.argv.slice(2));
// An open pipe on stdin would keep the process alive.
process.stdin.destroy();
