import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';

export interface Call {
  readonly tool: string;
  readonly words: readonly string[];
  readonly stdin: string;
}

export interface OwnTool {
  /** A config file whose only node is rabbit@mq1, with this API and fake node tools behind `exec`. */
  readonly config: string;
  calls(): readonly Call[];
}

interface Says {
  readonly stdout?: string;
  readonly stderr?: string;
  readonly code?: number;
  /** The stdout of erl_call. Without it, the machine needs the node tool. */
  readonly erlCall?: string;
  readonly node?: string;
}

/** The output and exit code of one node's tools. */
export function nodeTool(url: string, { node = 'rabbit@mq1', ...says }: Says = {}): OwnTool {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-own-tool-'));
  onTestFinished(() => rmSync(place, { recursive: true, force: true }));
  for (const [name, text] of Object.entries(says)) writeFileSync(join(place, name), String(text));
  const config = join(place, 'config.toml');
  const exec = [process.execPath, join(import.meta.dirname, 'fake-tool.mjs'), place];
  writeFileSync(
    config,
    `default = "lab"
[clusters.lab]
nodes = [${JSON.stringify(node)}]
api = { url = ${JSON.stringify(url)} }
ssh = { exec = ${JSON.stringify(exec)} }
`,
  );
  const file = join(place, 'calls');
  const calls = () => (existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : []);
  return { config, calls: () => calls().map((line) => JSON.parse(line) as Call) };
}

/** Two nodes of one config file with a tool each; the API of neither answers. */
export function twoOwnTools(first: Says, second: Says) {
  const nowhere = 'http://127.0.0.1:1';
  const [one, two] = [nodeTool(nowhere, first), nodeTool(nowhere, { node: 'rabbit@mq2', ...second })];
  const exec = (config: string) => /exec = \[.*\]/.exec(readFileSync(config, 'utf8'))?.[0];
  writeFileSync(
    one.config,
    `default = "prod"
[clusters.prod]
nodes = ["rabbit@mq1", "rabbit@mq2"]
api = { url = "${nowhere}" }
[clusters.prod.node."rabbit@mq1"]
ssh = { ${exec(one.config)} }
[clusters.prod.node."rabbit@mq2"]
ssh = { ${exec(two.config)} }
`,
  );
  return { config: one.config, one, two };
}
