import { compareVersions } from '../../src/versions/capabilities.ts';
import { hasCommand } from '../../src/versions/command-versions.ts';
import type { Finished } from '../lab/child-process.ts';
import { commands } from '../surface/snapshot.ts';
import type { Line, Lines } from './tagged-commands.ts';
import type { TaggedHost } from './tagged-host.ts';
import { type Tag, tags } from './tagged-users.ts';

/**
 * Runs each line that the host's version supports as a user with each tag, and describes every wrong answer. An answer
 * is wrong if it neither gives the result nor names the missing tag, or if it is a list that is shorter than the
 * administrator's and does not say so.
 */
export async function wrongAnswers(host: TaggedHost, lines: Lines): Promise<readonly string[]> {
  const wrong: string[] = [];
  for (const [line, how] of Object.entries(lines)) {
    if (!hasCommand(host.version, line.split(' ')[0] ?? '')) continue;
    const answers = await host.askAll(line, how);
    const whole = rowsIn(answers.get('administrator'));
    for (const tag of tags) {
      const answer = answers.get(tag);
      const fault = answer && (faultOf(answer, tag, expected(host.version, line, how)) ?? partial(line, answer, whole));
      if (fault) wrong.push(`${line}, as ${tag}: ${fault}`);
    }
  }
  return wrong;
}

interface Expected {
  readonly needed: Tag;
  readonly other: Tag | undefined;
  readonly result: number;
  /** Only the node tool can answer. */
  readonly byTool: boolean;
}

function expected(version: string, line: string, how: Line): Expected {
  const { tag, mayName: other, result = 0, overHttp = '3.8.0', overHttpUntil = '99.0.0' } = how;
  const own = typeof tag === 'function' ? tag(version) : typeof tag === 'object' ? tag[version] : tag;
  const isOverHttp = compareVersions(version, overHttp) >= 0 && compareVersions(version, overHttpUntil) < 0;
  return {
    needed: own ?? declaredTag(line),
    other,
    result,
    byTool: !isOverHttp,
  };
}

function declaredTag(line: string): Tag {
  const needs = commands.find(({ name }) => name === line.split(' ')[0])?.definition.needs;
  return needs?.via === 'http' ? needs.tag : 'management';
}

function faultOf({ code, stderr }: Finished, tag: Tag, expected: Expected): string | undefined {
  const { needed, other, result, byTool } = expected;
  const named = [...stderr.matchAll(/ (?:needs|or) the tag (\w+)/g)].map(([, name]) => name as Tag);
  const isLeftToTool = /(omit|remove) --api-only/i.test(stderr);
  const isDone = code === result && !isLeftToTool;
  // For a user without tags, the error may name management first.
  const helps = (name: Tag) => ['management', other, needed].includes(name) && !suffices(tag, name);
  const namesMissingTag = code === 77 && named.some(helps);
  // A command that needs the node tool may first query the version or the objects, and fail there for lack of a tag.
  const isRight = byTool ? isLeftToTool || namesMissingTag : suffices(tag, needed) ? isDone : namesMissingTag;
  return isRight ? undefined : `needs ${needed}, but it ended with ${code}: ${stderr.trim()}`;
}

const suffices = (tag: Tag, needed: Tag): boolean =>
  tag === needed || tag === 'administrator' || needed === 'none' || (needed === 'management' && tag !== 'none');

function partial(line: string, answer: Finished, whole: number): string | undefined {
  if (!line.startsWith('list_') || answer.code !== 0 || rowsIn(answer) === whole) return undefined;
  return `${rowsIn(answer)} lines of ${whole}, with exit code 0`;
}

const rowsIn = (answer: Finished | undefined): number => answer?.stdout.split('\n').length ?? 0;
