#!/usr/bin/env node
/** The workspace's `fleetmq` command. It loads the program only after the check, because an old Node cannot parse the program. */
import { exitOnOldNode } from '@fleetmq/shared/supported-node';

exitOnOldNode();
void import('../src/main.ts');
