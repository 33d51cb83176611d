/** Builds the Go client if necessary and prints its path, for use outside tests. */
import { goClient } from './toolchains.ts';

process.stdout.write(goClient().command);
