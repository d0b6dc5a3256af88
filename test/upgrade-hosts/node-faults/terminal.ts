import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { commandLinesIn } from '../../cli/example-words.ts';
import { Operator } from '../../hosts/operator.ts';
import type { Lab } from '../../lab/lab.ts';

export interface Said {
  readonly code: number;
  /** stdout and stderr. */
  readonly text: string;
  /** The text from the outcome of a run on, or all of it. */
  readonly lastWords: string;
}

/** Gets an empty line when the command starts, and then each printed one. */
export type OnLine = (line: string, child: ChildProcess) => void;

/** Types command lines, and writes all that happens to a transcript. */
export class Terminal {
  readonly operator: Operator;
  /** Seconds after which a command is killed. */
  deadline = 400;
  readonly #children: ChildProcess[] = [];

  readonly transcript: string;

  constructor(lab: Lab, transcript: string) {
    this.transcript = transcript;
    this.operator = new Operator(lab, { hosts: lab.hosts });
    mkdirSync(dirname(transcript), { recursive: true });
    writeFileSync(transcript, '');
  }

  note(text: string): void {
    appendFileSync(this.transcript, `### ${new Date().toISOString().slice(11, 19)} ${text}\n`);
  }

  /** `line` begins with `rabbitctl`. Every question is answered with yes. */
  async type(line: string, onLine?: OnLine): Promise<Said> {
    this.note(`$ ${line}`);
    const [words = []] = commandLinesIn(line);
    const child = this.operator.start(...words, ...(words.includes('--yes') ? [] : ['--yes']));
    this.#children.push(child);
    child.stdin.end();
    const tooLate = setTimeout(() => child.kill('SIGKILL'), this.deadline * 1000);
    onLine?.('', child);
    const lines: string[] = [];
    for (const input of [child.stdout, child.stderr])
      createInterface({ input }).on('line', (printed) => {
        onLine?.(printed, child);
        lines.push(printed);
        appendFileSync(this.transcript, `${printed}\n`);
      });
    const code: number = (await once(child, 'close'))[0] ?? 137;
    clearTimeout(tooLate);
    this.note(`exit code ${code}`);
    const outcome = lines.findLastIndex((printed) => /^(Done|Paused|Aborted|Nothing to do)\b/.test(printed));
    return { code, text: lines.join('\n'), lastWords: lines.slice(Math.max(0, outcome)).join('\n') };
  }

  /** Throws unless the command succeeds. A blocked one gets a second try, because statistics lag. */
  async succeed(line: string): Promise<Said> {
    let said = await this.type(line);
    if (said.code === 69) said = await sleep(5000).then(() => this.type(line));
    if (said.code !== 0) throw new Error(`${line} ended with ${said.code}: ${said.lastWords.slice(-300)}`);
    return said;
  }

  close(): void {
    for (const child of this.#children) child.kill('SIGKILL');
    this.operator.leave();
  }
}

/** The first printed command that matches. It may give up one side of a partition or accept a count, but lift no other guard. */
export const adviceIn = (text: string, topic: RegExp): string | undefined =>
  text
    .replace(/^(?!.*this shortfall).* --accept$/gm, '')
    .match(/(?<=^ *|: +)rabbitctl .*/gm)
    ?.find(
      (line) =>
        topic.test(line) &&
        !/ plan\b|--allow-(?!lost-changes|shortfall)|lost-changes.* (resume|abort)|(resume|abort) .*lost-changes/.test(
          line,
        ),
    );
