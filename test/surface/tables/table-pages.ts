import { healthChecks, healthNotes } from '../../../src/checks/health-checks.ts';
import { runChecks } from '../../../src/checks/preflight/run-checks.ts';
import { exitCodeExceptions, exitCodes } from '../../../src/cli/declaration/topics.ts';
import type { HelpPage } from '../../../src/cli/help/help.ts';
import { type RunKind, titleOfKind } from '../../../src/cluster/stored-runs/run-kind.ts';
import { defaultTimeouts, type StateName } from '../../../src/cluster/stored-runs/state-name.ts';
import { configKeys } from '../../../src/config/file-keys.ts';
import { defaultText, thresholdNames, thresholds } from '../../../src/config/health-thresholds.ts';
import { alertVariables, variables } from '../../../src/config/variables.ts';
import { eventMeanings } from '../../../src/output/describe-schema.ts';
import { keyMeanings } from '../../../src/output/key-meanings.ts';
import { stateDescriptions } from '../../../src/runs/progress/words.ts';
import { eventKinds } from '../../../src/watch/event-kinds.ts';
import { specs } from '../../operations/specs.ts';
import { code, codes, page, sentence, sentences, table } from './markdown.ts';
import { versionsPage } from './versions-page.ts';

/** The tables of docs/reference/, by the name of their page. `help` has the help of each command. */
export const tablePages = (help: ReadonlyMap<string, HelpPage>): Readonly<Record<string, string>> => ({
  'checks.md': checksPage(),
  'states.md': statesPage(),
  'overrides.md': overridesPage(help),
  'health-checks.md': healthPage(),
  'config.md': configPage(),
  'exit-codes.md': exitCodesPage(),
  'json.md': jsonPage(),
  'versions.md': versionsPage(),
});

const groups = (heads: readonly string[], all: Readonly<Record<string, Readonly<Record<string, string>>>>) =>
  Object.entries(all).flatMap(([title, group]) => [`## ${title}`, sentences(heads, group)]);

const checksPage = () =>
  page(
    'Checks before a run',
    code('src/checks/preflight/run-checks.ts'),
    'A [run](../runs.md) and its `plan` begin with these checks. Each blocker is printed with its remedy, and with its [override](overrides.md) if it has one. An operation also runs those checks of other headings that concern it. [Version rules](versions.md) lists what the checks know about RabbitMQ.',
    'A check that lacks its data is reported as *not checked*, with the reason. It blocks only if the run would be unsafe without it.',
    ...groups(['check', 'what it does'], runChecks),
  );

function statesPage(): string {
  const states = Object.keys(stateDescriptions).toSorted() as StateName[];
  const titleOf = (kind: string) => (kind === 'upgrade-via' ? 'rolling-upgrade --via' : titleOfKind(kind as RunKind));
  return page(
    'States of a run',
    `${code('src/runs/progress/words.ts')} and ${code('src/cluster/stored-runs/state-name.ts')}`,
    'Each step of a [run](../runs.md) has a state with a time limit, which `--state-timeout STATE=SECONDS,…` changes. A step that fails or reaches its limit pauses the run, unless it is safe to continue with a warning.',
    'A limit counts only the time without progress, such as a replica that advances or a new lowest number of remaining messages. One long action, such as `drain`, `stop` or `start`, reports no progress and must end within its limit.',
    table(
      ['state', 'what happens', 'limit'],
      states.map((state) => [
        code(state),
        `The run is ${stateDescriptions[state]}.`,
        defaultTimeouts[state] === 0 ? 'none' : `${defaultTimeouts[state]} s`,
      ]),
    ),
    '## States of each operation',
    'The lists are alphabetical, and include the states that only some options or an abort need. `plan` shows what a run will do.',
    table(
      ['operation', 'states'],
      Object.entries(specs).map(([kind, spec]) => [code(titleOf(kind)), codes(spec.states.toSorted())]),
    ),
  );
}

function overridesPage(help: ReadonlyMap<string, HelpPage>): string {
  const uses = [...help].flatMap(([command, { options }]) =>
    options.flatMap(([name, text]) =>
      name.trim().startsWith('--allow-') ? { option: name.trim(), text, command } : [],
    ),
  );
  const rows = [...Map.groupBy(uses, ({ option, text }) => `${option} ${text}`)]
    .toSorted(([one], [other]) => (one < other ? -1 : 1))
    .flatMap(([, all]) =>
      all
        .slice(0, 1)
        .map(({ option, text }) => [code(option), sentence(text), codes(all.map(({ command }) => command))]),
    );
  return page(
    'Overrides',
    'the help of the commands',
    'An option `--allow-…` accepts one kind of risk. In a [run](../runs.md), it turns the blockers of that kind into warnings until the run ends. Each blocker or refusal names its option.',
    table(['option', 'meaning', 'commands'], rows),
  );
}

const healthPage = () =>
  page(
    'Checks of health',
    `${code('src/checks/health-checks.ts')} and ${code('src/config/health-thresholds.ts')}`,
    '[`health`](../monitor.md) prints each finding with its remedy, and `--skip` turns checks off. A note changes neither the level nor the exit code, and neither does a check that lacks its data and is listed as *not checked*.',
    table(
      ['check', 'highest level', 'what it finds'],
      Object.entries({ ...healthChecks, ...healthNotes }).map(([name, about]) => [code(name), ...about]),
    ),
    '## Thresholds',
    'The first number is the threshold of a warning, and the second that of a critical finding. If you give one number, the second keeps its default unless your number is beyond it. `off` disables the check. In the table `health` of the [config file](config.md), write `_` for `-`, a list for two numbers, and `false` for `off`.',
    table(
      ['option', 'what it measures', 'unit', 'worse', 'default'],
      thresholdNames.map((name) => {
        const { description, unit, worse } = thresholds[name];
        return [code(`--${name}`), description, unit, worse, defaultText(name)];
      }),
    ),
  );

const configPage = () =>
  page(
    'Config keys and variables',
    `${code('src/config/file-keys.ts')} and ${code('src/config/variables.ts')}`,
    "[Connect to a cluster](../connect.md) has an example of the config file. Its paths are relative to the file, and `~` is the home directory. The command line outranks the environment, which outranks the node's entry, the cluster's entry and `[defaults]`, in this order.",
    ...groups(['key', 'what it does'], {
      'At the top of the file': configKeys.top,
      'In `[defaults]` and `[clusters.NAME]`': configKeys.shared,
      'Only in `[clusters.NAME]`': configKeys.cluster,
      'In `api`': configKeys.api,
      'In `api.oauth`': configKeys.oauth,
      'In `ssh`': configKeys.ssh,
      'In `health`': configKeys.health,
    }),
    `The other keys of \`health\` are its [thresholds](health-checks.md#thresholds): ${codes(thresholdNames.map((name) => name.replaceAll('-', '_')))}.`,
    '## Variables',
    'An empty variable counts as unset.',
    sentences(['variable', 'what it does'], variables),
    '## Variables of an alert',
    'The command of `health --on-change` gets these variables.',
    sentences(['variable', 'what it does'], alertVariables),
  );

const exitCodesPage = () =>
  page(
    'Exit codes',
    code('src/cli/declaration/topics.ts'),
    '`rabbitctl help exit-codes` prints these tables. If the node tool answers, rabbitctl passes on its exit code.',
    table(['code', 'when'], exitCodes),
    '## Exceptions',
    table(
      ['command', 'code'],
      exitCodeExceptions.map(([name, when]) => [name === 'operations' ? name : code(name), when]),
    ),
  );

const jsonPage = () =>
  page(
    'JSON keys',
    `${code('src/output/key-meanings.ts')}, ${code('src/output/describe-schema.ts')} and ${code('src/watch/event-kinds.ts')}`,
    'This page explains the keys of [`-o json`](../scripts.md#json) whose names do not say what they mean. `rabbitctl output-schema COMMAND` prints all keys of a command with their types, and with these sentences as `description`. A dot leads into an object, or into the items of a list.',
    '## Events of a run',
    'With `-o ndjson`, a run prints one event per line. Each has `version`, `time` (ISO 8601, UTC), `run` and `event`. If `node` is null, the event concerns the cluster.',
    sentences(['event', 'meaning'], eventMeanings),
    ...groups(['key', 'meaning'], keyMeanings),
    '## Events in a record of `watch`',
    sentences(['kind', 'meaning'], eventKinds),
  );
