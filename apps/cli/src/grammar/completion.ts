/** The options and help of `fleetmq completion`, and the hidden command that its scripts call. */
import { Argument, type Command } from 'commander';
import type { Terminal } from '../terminal.ts';
import { examples, lazyActions } from './options.ts';

export function addCompletion(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/completion.ts'));
  program
    .command('completion')
    .summary('print a script that completes commands, options, topics, queues, groups, users and contexts in a shell')
    .addArgument(new Argument('<shell>', 'the shell').choices(['bash', 'zsh', 'fish']))
    .description('Add the example for your shell to its startup file, such as `~/.bashrc`.')
    .addHelpText(
      'after',
      examples(
        'eval "$(fleetmq completion bash)"',
        'eval "$(fleetmq completion zsh)"',
        'fleetmq completion fish | source',
      ),
    )
    .action(action((m) => m.printScript));
  program
    .command('__complete <line>', { hidden: true })
    .action((line: string) => action((m) => m.complete)(program, line));
}
