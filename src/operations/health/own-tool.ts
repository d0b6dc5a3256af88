import { asRecord } from '../../api/shapes.js';
import { hostOf } from '../../config/node-name.js';
import { CheckFailed } from '../../errors.js';
import { runTool } from '../../ssh/rabbitmqctl.js';
import { parseToolJson } from '../../ssh/tool-json.js';
import type { AskedMember } from '../member.js';

export interface ToolAnswer {
  readonly code: number;
  /** The parsed JSON output; an empty object if there is none. */
  readonly json: Readonly<Record<string, unknown>>;
  readonly stderr: string;
}

/**
 * Runs the node tool with JSON output. Accepts any exit code, because health checks answer with it. Throws the errors
 * of `runTool`.
 */
export async function askOwnTool(
  { node, name }: AskedMember,
  tool: string,
  ...words: readonly string[]
): Promise<ToolAnswer> {
  const { code, stdout, stderr } = await runTool(node.host, tool, toolWords(name, ...words, '--formatter', 'json'), {
    deadline: 120_000,
    ...(node.sudo === undefined ? {} : { sudo: node.sudo }),
  });
  // A failed check prints its JSON on stderr (observed on 3.8.9).
  return { code, json: asRecord(parseToolJson(stdout) ?? parseToolJson(stderr)), stderr: stderr.trim() };
}

/** Like `askOwnTool`, but throws CheckFailed with the node tool's output on a non-zero exit code. */
export async function demandOfOwnTool(
  member: AskedMember,
  tool: string,
  ...words: readonly string[]
): Promise<ToolAnswer> {
  const answer = await askOwnTool(member, tool, ...words);
  if (answer.code === 0) return answer;
  throw new CheckFailed(`${tool} ${words[0] ?? ''} failed on ${member.name} with code ${answer.code}`, {
    node: member.name,
    hint: answer.stderr || JSON.stringify(answer.json),
  });
}

const toolWords = (name: string, ...words: readonly string[]): readonly string[] => [
  '--quiet',
  '--node',
  name,
  ...(hostOf(name).includes('.') ? ['--longnames'] : []),
  ...words,
];
