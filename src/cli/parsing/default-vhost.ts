import { toolOption } from '../../cluster/tool-words.ts';
import type { Settings } from '../../config/settings.ts';
import { actionNamed, isNewRun } from '../../run-options/actions.ts';
import type { CommandClass } from '../declaration/command.ts';
import type { ParsedInput } from './parse.ts';

/** Puts the cluster's default virtual host where the command would take `/`. Where no -p means all, it stays so. */
export function withDefaultVhost(command: CommandClass, input: ParsedInput, { vhost }: Settings): ParsedInput {
  const flag = command.flags.vhost;
  const { flags, args, forward } = input;
  if (vhost === undefined || input.namesVhost || !(flag?.default === '/' || flag?.defaultsToRoot)) return input;
  if (['all-vhosts', 'across-all-vhosts', 'global'].some((name) => flags[name] === true)) return input;
  // health looks at all virtual hosts, and -p belongs only to its --queues.
  if (flag.belongsTo?.every((name) => flags[name] === undefined)) return input;
  // For an open run, -p selects among the runs.
  const first = Object.entries(command.args).flatMap(([name, arg]) => (arg.takesAction ? [args[name]].flat() : []))[0];
  if (!isNewRun(actionNamed(first) ?? 'run')) return input;
  return {
    ...input,
    flags: { ...flags, vhost: vhost.value },
    forward: flag.rabbitctlOnly ? forward : [...toolOption('vhost', vhost.value), ...forward],
    defaultVhost: vhost.value,
  };
}
