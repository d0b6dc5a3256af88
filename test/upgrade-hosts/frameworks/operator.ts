import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { typeLine } from '../../hosts/typed-lines.ts';
import type { Lab } from '../../lab/lab.ts';
import { reportToStderr } from '../../lab/report.ts';

interface Decision {
  readonly kind: 'blocker' | 'override' | 'warning' | 'confirmation' | 'pause';
  /** A decision of `all` counts against the limit of each company. */
  readonly owner: 'company' | 'fourth' | 'frameworks' | 'all';
  readonly text: string;
}

/** What the operator remembers. It lasts as long as the lab, so that a later test run can continue. */
interface Notes {
  upgrade: string;
  decisions: Decision[];
  plans: Record<string, string>;
}

/** Restarts the applications. Moleculer's hang is a stated limit, and the cure is to restart it alone. */
type AtPause = (isMoleculer: boolean) => Promise<void>;

export const acceptsDeadLetters = '--allow-dead-letter-loss';

const commandsIn = (text: string): readonly string[] => text.match(/(?<=^ +|: +)(rabbitctl|echo) .*/gm) ?? [];
const isUpgrade = (line: string) => line.startsWith('rabbitctl rolling-upgrade');

/** An operator who types what rabbitctl prints, takes the first of several ways, and notes each decision. */
export class Operator {
  readonly notes: Notes;
  readonly #lab: Lab;
  readonly #file: string;

  constructor(lab: Lab, upgrade: string) {
    this.#lab = lab;
    this.#file = join(lab.directory, 'operator.json');
    const first: Notes = { upgrade, decisions: [], plans: {} };
    this.notes = existsSync(this.#file) ? JSON.parse(readFileSync(this.#file, 'utf8')) : first;
  }

  /** Plans the upgrade, and follows the advice of its blockers until none is left. */
  async removeBlockers(owner: Decision['owner']): Promise<void> {
    for (let round = 1; ; round++) {
      const { code, output } = await this.type(this.notes.upgrade.replace('rolling-upgrade', '$& plan'));
      if (code === 0) return this.#keepPlan('upgrade', output);
      expect({ code, isLast: round === 9 }, output).toEqual({ code: 69, isLast: false });
      const blockers = output.split(/^ +✗ /m).slice(1);
      // Delay queues must stay classic, so their dead letters have no remedy. The ledger shows what they lose.
      if (blockers.some((blocker) => blocker.startsWith('dead-letters: '))) {
        this.notes.upgrade += ` ${acceptsDeadLetters}`;
        this.#decide({ kind: 'override', owner, text: acceptsDeadLetters });
        continue;
      }
      const advising = blockers.filter((blocker) => commandsIn(blocker).length > 0);
      // A blocker without a command, such as a mirror that is catching up, passes by itself.
      if (advising.length === 0) await sleep(10_000);
      for (const blocker of advising) {
        const commands = commandsIn(blocker.split(/^ +- /m).slice(0, 2).join(''));
        this.#decide({ kind: 'blocker', owner, text: blocker.split('\n')[0] ?? '' });
        for (const line of commands.filter((one) => !isUpgrade(one))) await typeLine(this.#lab, line);
        this.notes.upgrade = commands.find(isUpgrade) ?? this.notes.upgrade;
        // The advice of the other blockers repeats the old command.
        if (commands.some(isUpgrade)) break;
      }
    }
  }

  /** Takes each option for the conversion that a warning of the last plan offers, and plans again. */
  async followWarnings(owner: Decision['owner']): Promise<void> {
    for (const option of ['--default-queue-type', '--dead-letter-strategy']) {
      if (this.notes.upgrade.includes(option)) continue;
      const plan = this.notes.plans.upgrade ?? '';
      const command = commandsIn(plan).find((line) => isUpgrade(line) && line.includes(option));
      expect(command, plan).toBeDefined();
      this.notes.upgrade = command ?? '';
      this.#decide({ kind: 'warning', owner, text: option });
      await this.removeBlockers(owner);
    }
  }

  async upgrade(atPause: AtPause): Promise<string> {
    this.#decide({ kind: 'confirmation', owner: 'all', text: this.notes.upgrade });
    return this.#runToEnd(`${this.notes.upgrade} --skip-trial --yes`, atPause);
  }

  async restart(plan: string, atPause: AtPause): Promise<string> {
    this.#keepPlan('restart', plan);
    return this.#runToEnd(`rabbitctl rolling-restart --yes ${acceptsDeadLetters}`, atPause);
  }

  async type(line: string): Promise<{ code: number; output: string }> {
    const output = await typeLine(this.#lab, `${line}; echo "exit code $?"`);
    return { code: Number(/exit code (\d+)\n$/.exec(output)?.[1]), output };
  }

  /** Resumes after each pause: with the printed override, if a plain resume has paused in the same way. */
  async #runToEnd(first: string, atPause: AtPause): Promise<string> {
    for (let [line, before, pauses] = [first, '', 0]; ; pauses++) {
      const { code, output } = await this.type(line);
      if (code === 0) return output;
      expect({ code, isLast: pauses === 6 }, output.slice(-8000)).toEqual({ code: 75, isLast: false });
      const pause = output.slice(output.lastIndexOf('Paused in '));
      reportToStderr(pause);
      const text = pause.split('\n')[0] ?? '';
      const silent = pause.match(/.*; the last was at about /g);
      const isMoleculer = silent?.every((one) => / in mesh\b/.test(one)) ?? false;
      this.#decide({ kind: 'pause', owner: isMoleculer ? 'frameworks' : 'all', text });
      await atPause(isMoleculer);
      const resumes = commandsIn(pause).filter((one) => / resume\b/.test(one));
      line = (text === before ? resumes.find((one) => one.includes('--accept')) : undefined) ?? resumes.at(-1) ?? '';
      expect(line, pause).not.toBe('');
      before = text;
    }
  }

  #decide(decision: Decision): void {
    this.notes.decisions.push(decision);
    this.#save();
  }

  #keepPlan(name: string, plan: string): void {
    this.notes.plans[name] = plan;
    this.#save();
  }

  #save(): void {
    writeFileSync(this.#file, JSON.stringify(this.notes));
  }
}
