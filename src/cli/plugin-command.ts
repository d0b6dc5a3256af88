import { globalFlags } from './global-flags.js';
import type { Flag } from './input.js';
import type { CliProcess } from './outside.js';
import type { Tool } from './tools.js';
import { normaliseDashes, splitShortOptions, takesNextWord, valueOptionsOf } from './value-options.js';

/**
 * Builds the `on-node` arguments that pass a possible plugin command to the node tool. Returns undefined if no node is
 * named. Options before the command are forwarded if the tool has them (`-q`, `--formatter`). Everything after it is
 * forwarded except the node selection: -n means the same in all tools and commands.
 */
export function buildOnNodeArgv(
  words: readonly string[],
  before: number,
  tool: Tool | undefined,
  env: CliProcess['env'],
): readonly string[] | undefined {
  const [name = '', ...rest] = words.slice(before);
  const front = partitionArguments(words.slice(0, before), globalValueOptions, isRabbitctlOption);
  const back = partitionArguments(rest, nodeOptions, selectsNodes);
  const forRabbitctl = [...front.forRabbitctl, ...back.forRabbitctl];
  const isNamed = forRabbitctl.some((word) => /^(-[qs]*n|--(node|nodes)(=|$)|--all-nodes$)/.test(word));
  if (!isNamed && !env.RABBITCTL_NODE) return undefined;
  const asJson = front.forRabbitctl.includes('--json') ? ['--formatter', 'json'] : [];
  return [...forRabbitctl, '--', tool ?? 'rabbitmqctl', name, ...front.forTool, ...asJson, ...back.forTool];
}

/** Splits the arguments between rabbitctl and the node tool, keeping options with their values. Options end at `--`. */
function partitionArguments(
  words: readonly string[],
  valueOptions: ReadonlySet<string>,
  belongsToRabbitctl: (option: string) => boolean,
): { readonly forRabbitctl: readonly string[]; readonly forTool: readonly string[] } {
  const forRabbitctl: string[] = [];
  const forTool: string[] = [];
  for (let index = 0; index < words.length; index++) {
    const word = normaliseDashes(words[index] ?? '');
    if (word === '--')
      return { forRabbitctl, forTool: [...forTool, ...words.slice(index + (index + 1 === words.length ? 1 : 0))] };
    const letters = valueOptions === nodeOptions ? [word] : splitShortOptions(word, valueOptions);
    const option = letters.at(-1)?.replace(/=.*/s, '') ?? word;
    const taken = takesNextWord(word, valueOptions) ? words.slice(index, ++index + 1) : [word];
    (belongsToRabbitctl(option) ? forRabbitctl : forTool).push(...taken);
  }
  return { forRabbitctl, forTool };
}

const globalValueOptions = valueOptionsOf({ ...globalFlags, nodes: globalFlags.node, parallel: globalFlags.node });
const nodeOptions: ReadonlySet<string> = new Set(['-n', '--node', '--nodes', '--parallel']);
/** Does not match a short option with an attached value, which the node tools do not support. */
const selectsNodes = (option: string): boolean => nodeOptions.has(option) || option === '--all-nodes';

const nodeToolOptions: ReadonlySet<string> = new Set(
  Object.entries<Flag>(globalFlags)
    .filter(([, spec]) => spec.rabbitctlOnly !== true)
    .flatMap(([name, { char }]) => [`--${name}`, `--no-${name}`, ...(char === undefined ? [] : [`-${char}`])]),
);
const isRabbitctlOption = (option: string): boolean => !nodeToolOptions.has(option);
