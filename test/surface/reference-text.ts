import { sections } from '../../src/cli/declaration/topics.ts';
import { type HelpPage, helpPage, isCaption, RabbitHelp } from '../../src/cli/help/help.ts';
import type { CommandTable } from '../../src/cli/parsing/command-table.ts';
import { examples } from '../hosts/example-story.ts';

/**
 * docs/reference/: the text of each page by name, generated from the declarations: a page per section, and an index.
 */
export async function referencePages(table: CommandTable): Promise<ReadonlyMap<string, string>> {
  const pages = new Map<string, string>();
  const contents: string[] = [];
  for (const [section, title] of Object.entries(sections)) {
    const names = table.names.filter((name) => table.describe(name)?.section === section);
    if (names.length === 0) continue;
    const page = `${section.replaceAll('_', '-')}.md`;
    const blocks = [`# ${title}`, made];
    for (const name of names) blocks.push(commandText(name, helpPage(name, await table.load(name))));
    pages.set(page, `${blocks.join('\n\n')}\n`);
    const links = names.map((name) => `[${name}](${page}#${anchor(name)})`);
    contents.push(`**[${title}](${page})**: ${links.join(', ')}`);
  }
  const options = `## Global options\n\n\`\`\`\n${new RabbitHelp(table.config).globalOptionsHelp().trimEnd()}\n\`\`\``;
  pages.set('README.md', `${['# Commands', made, ...contents, options, examplesText()].join('\n\n')}\n`);
  return pages;
}

/** Which examples a test runs, and why the others are only parsed. */
function examplesText(): string {
  const reasons = [...new Set(examples.flatMap(({ reason }) => reason ?? []))].map((reason) => {
    const names = examples.filter((each) => each.reason === reason).map(({ name }) => `\`${name}\``);
    return `- ${reason}: ${[...new Set(names)].toSorted().join(', ')}`;
  });
  const run = examples.filter(({ reason }) => reason === undefined).length;
  const text = `A test runs ${run} of the ${examples.length} examples on a three-node cluster. The others are only parsed and validated, for these reasons:`;
  return `## Examples\n\n${text}\n\n${reasons.join('\n')}`;
}

const made = 'Generated from the command classes by `npm run docs`.';

function commandText(name: string, page: HelpPage): string {
  return [
    `## ${name}`,
    `${page.summary}.`,
    page.description,
    `\`\`\`\n${[page.usage, ...page.examples.map((example) => (isCaption(example) ? example : `$ ${example}`))].join('\n')}\n\`\`\``,
    table('Argument', page.arguments),
    table('Option', page.options),
    `Needs:\n\n${page.needs.map((need) => `- ${escaped(need)}`).join('\n')}`,
    `Guide: ${guideLink(page.guide)}`,
  ]
    .filter((block) => block !== '')
    .join('\n\n');
}

function table(title: string, rows: readonly (readonly [string, string])[]): string {
  if (rows.length === 0) return '';
  const lines = rows.map(([name, text]) => `| \`${name.trim().replaceAll('|', '\\|')}\` | ${escaped(text)} |`);
  return [`| ${title} | |`, '|---|---|', ...lines].join('\n');
}

const escaped = (text: string): string => text.replace(/[|<*_]/g, '\\$&');

function guideLink(guide: string): string {
  if (guide.startsWith('https:')) return `<${guide}>`;
  return `[${guide}](${guide.startsWith('docs/') ? guide.replace('docs/', '../') : `../../${guide}`})`;
}

/** The anchor that GitHub generates for a heading. */
const anchor = (name: string): string => name.replaceAll(' ', '-');
