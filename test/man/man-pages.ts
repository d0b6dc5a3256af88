import { exitCodes, sections } from '../../src/cli/declaration/topics.ts';
import { globalFlags } from '../../src/cli/flags/global.ts';
import type { Flag } from '../../src/cli/flags/input.ts';
import { type HelpPage, helpPage, optionLine } from '../../src/cli/help/help.ts';
import type { CommandTable } from '../../src/cli/parsing/command-table.ts';
import { filesAndVariables } from './facts.ts';
import { bold, section, tagged, text } from './roff.ts';

/**
 * The roff text of each manual page by name: `rabbitctl.1`, and one page per command (`rabbitctl-list_queues.1`). The
 * pages have no dates.
 */
export async function manPages(table: CommandTable): Promise<ReadonlyMap<string, string>> {
  const pages = new Map([['rabbitctl.1', mainPage(table)]]);
  for (const name of table.names) {
    const page = helpPage(name, await table.load(name));
    pages.set(`${pageName(name)}.1`, commandPage(name, page, table.config.version));
  }
  return pages;
}

/** `rabbitctl-plugins-list` for `plugins list`. */
const pageName = (name: string): string => `rabbitctl-${name.replaceAll(' ', '-')}`;

const title = (name: string, version: string): string =>
  `.TH ${name.toUpperCase().replaceAll('-', '\\-')} 1 "" "rabbitctl ${version}" "rabbitctl"\n.nh\n`;

function mainPage(table: CommandTable): string {
  const options = Object.entries<Flag>(globalFlags).filter(([, spec]) => spec.hidden !== true);
  const commands = Object.entries(sections).flatMap(([name, heading]) => {
    const found = table.names.flatMap((each) => table.describe(each) ?? []).filter((each) => each.section === name);
    if (found.length === 0) return [];
    return [`.SS ${text(heading)}\n${found.map((each) => tagged(bold(each.name), `${each.summary}.`)).join('')}`];
  });
  return [
    title('rabbitctl', table.config.version),
    section('NAME', `rabbitctl \\- ${text("RabbitMQ's rabbitmqctl for people who run clusters")}\n`),
    section('SYNOPSIS', `${bold('rabbitctl')} [${bold('--node')} NODE] [${bold('--cluster')} CLUSTER] COMMAND ...\n`),
    section(
      'DESCRIPTION',
      `${text("rabbitctl runs the commands of RabbitMQ's tools from any machine. It uses the Management HTTP API, or runs the node's tools over SSH. Each command has its own page, such as rabbitctl-list_queues(1).")}\n`,
    ),
    section('COMMANDS', commands.join('')),
    section('OPTIONS', options.map((option) => taggedOption(optionLine(option))).join('')),
    section('ENVIRONMENT AND FILES', filesAndVariables.map(([name, about]) => tagged(bold(name), about)).join('')),
    section('EXIT STATUS', exitCodes.map(([code, when]) => tagged(bold(code), `${when}.`)).join('')),
    section('SEE ALSO', 'rabbitmqctl(8), ssh(1)\n'),
  ].join('');
}

function commandPage(name: string, page: HelpPage, version: string): string {
  const usage = page.usage.replace(/^Usage: /, '');
  return [
    title(pageName(name), version),
    section('NAME', `${text(pageName(name))} \\- ${text(page.summary)}\n`),
    section('SYNOPSIS', `${text(usage)}\n`),
    page.description === '' ? '' : section('DESCRIPTION', `${text(page.description)}\n`),
    page.actions.length === 0 ? '' : section('ACTIONS', page.actions.map(taggedOption).join('')),
    page.arguments.length === 0
      ? ''
      : section('ARGUMENTS', page.arguments.map(([key, about]) => tagged(bold(key), about)).join('')),
    page.options.length === 0 ? '' : section('OPTIONS', page.options.map(taggedOption).join('')),
    section('NEEDS', page.needs.map((need) => tagged('\\(bu', need, 3)).join('')),
    section('EXAMPLES', `.nf\n${page.examples.map((example) => `${text(example)}\n`).join('')}.fi\n`),
    section('SEE ALSO', `${text(`rabbitctl(1), ${page.guide.replace(ownPage, '/usr/share/doc/rabbitctl/')}`)}\n`),
  ].join('');
}

/** The pages come with the Debian package. */
const ownPage = /^(?=(docs\/)?[\w-]+\.md$)/;

const taggedOption = ([name, about]: readonly [string, string]): string => tagged(bold(name.trim()), about);
