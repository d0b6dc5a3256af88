import { CliError, DataError, NoSuchUser, NotPermitted, type ReportGap } from '../../errors.ts';

/** The command has printed what it could see. */
class PartialAnswer extends CliError {
  readonly defaultExitCode = 69;
}

/** What is missing from the answer of one invocation. The command and the API below it report here. */
export class Gaps {
  readonly #byMessage = new Map<string, CliError>();

  readonly report: ReportGap = (gap) => void this.#byMessage.set(gap.message, gap);

  /** For an answer by a node tool, from which nothing is hidden. */
  forgetHidden(): void {
    for (const [message, gap] of this.#byMessage) if (gap instanceof NotPermitted) this.#byMessage.delete(message);
  }

  /**
   * Runs one attempt of the command, which prints its answer. Then throws one error that names all gaps. They also
   * outrank "no such object", because the object may be in the missing part.
   */
  async failAfter(attempt: () => Promise<number>): Promise<number> {
    this.#byMessage.clear();
    const code = await attempt().catch((error: unknown) => {
      if (error instanceof DataError || error instanceof NoSuchUser) this.#throwIfAny([error]);
      throw error;
    });
    this.#throwIfAny([]);
    return code;
  }

  #throwIfAny(consequences: readonly CliError[]): void {
    // 69 comes before 77: a permission does not bring back what is unreachable.
    const gaps = [...this.#byMessage.values()].toSorted((one, other) => one.exitCode - other.exitCode);
    const [first] = gaps;
    if (first === undefined) return;
    const hints = new Set(gaps.flatMap(({ hint }) => hint ?? []));
    throw new PartialAnswer([...gaps, ...consequences].map(({ message }) => message).join('\n'), {
      hint: [...hints].join('\n') || undefined,
      exitCode: first.exitCode,
      node: first.node,
      details: Object.assign({}, ...gaps.map(({ details }) => details)),
      cause: first,
    });
  }
}
