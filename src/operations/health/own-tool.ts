import { asRecord } from '../../api/shapes.js';
import { CheckFailed } from '../../errors.js';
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
 * of `Node.tool`.
 */
export async function askOwnTool(
  { node }: AskedMember,
  tool: string,
  ...words: readonly string[]
): Promise<ToolAnswer> {
  const { code, stdout, stderr } = await node.tool(tool, [...words, '--formatter', 'json'], {
    quiet: true,
    deadline: 120_000,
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
