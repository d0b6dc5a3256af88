import { mapBatches } from '../../async/items.ts';
import type { Node } from '../../cluster/cluster.ts';
import { isTemporary } from '../../cluster/retry.ts';
import { directNotice, toolNotice } from '../../cluster/tool-notice.ts';
import { CliError, NotOverHttp, TimedOut, Unavailable } from '../../errors.ts';
import { outlet } from '../../format/outlet.ts';
import type { Result } from '../../format/result.ts';
import { visible } from '../../format/visible.ts';
import { abandonAfterSignal, isSearch, onlyReads, watchdogDelay } from '../connecting/interruption.ts';
import type { Invocation } from '../connecting/invocation.ts';
import type { Banner, CommandInstance } from '../declaration/command.ts';
import { narrowsVhost, takesSecret, usesPattern } from '../declaration/command-syntax.ts';
import { onManyNodes, selectNodes } from '../declaration/many-nodes.ts';
import { addApiOnlyHint, combineFailures, fallbackReason, type NodeToolFailure } from '../fallback/node-tool.ts';
import { throwIfNodeDown } from '../fallback/node-tool-failover.ts';
import { applyListOptions, type ListOptions, rejectListOptions } from '../flags/list.ts';
import type { AllVhostsFlag } from '../flags/scripts.ts';
import { selectableColumns } from '../parsing/parse.ts';
import { isErrorAfterBanner } from '../printing/failure.ts';
import { invokedTool } from '../process/program.ts';
import { createContext, type SharedState } from './create-context.ts';
import { acceptingRefusals } from './existence.ts';
import { answerOverHttpAlone } from './http-alone.ts';
import { withOldVersionHint } from './unsupported-version.ts';

/** The state of one invocation: when to print the banner, and whether HTTP or a node tool answers. */
export class Run {
  readonly #invocation: Invocation;
  readonly #listOptions: ListOptions;
  #bannerHandled = false;
  #vhostShown = false;
  readonly #shared: SharedState = { bannerSeen: false };
  /** True once rows have been printed, which rules out a fallback. */
  #rowsPrinted = false;
  /** Also true for rows that are not streamed, or that --filter removes. */
  #hasRows = false;

  constructor(invocation: Invocation) {
    this.#invocation = invocation;
    const { command, input } = invocation;
    const columns = { hidden: input.hiddenColumns, selectable: selectableColumns(command, input) };
    // On non-list commands, --limit has its own meaning.
    this.#listOptions = command.returnsRows === true ? { ...(input.flags as ListOptions), ...columns } : {};
  }

  /** Runs the command, prints its Result and closes the connections. Resolves to the exit code. */
  async execute(): Promise<number> {
    const { cluster, proc } = this.#invocation;
    const endsSoon = onlyReads(this.#invocation);
    const endWatch = endsSoon ? proc.endSoonOnSignal?.(watchdogDelay(this.#invocation)) : undefined;
    try {
      return await (endsSoon ? abandonAfterSignal(this.#hinting(), proc.signal) : this.#hinting());
    } catch (error) {
      throw await withOldVersionHint(error, cluster);
    } finally {
      endWatch?.();
      await cluster.close();
    }
  }

  async #hinting(): Promise<number> {
    const { command, input, proc } = this.#invocation;
    if (proc.stderr.isTTY !== true || !('vhost' in command.flags) || input.flags.quiet || input.flags.silent)
      return this.#work();
    const { withQueueHints } = await import('./queue-hints.ts');
    return withQueueHints(this.#work(), this.#invocation, () => ({
      isEmptyList: listsOneVhost(this.#invocation) && !this.#hasRows,
      byTool: this.#shared.toolAnswer !== undefined,
    }));
  }

  async #work(): Promise<number> {
    const { command, input, cluster, terminal, gaps } = this.#invocation;
    if (input.defaultVhost !== undefined && !this.#instance(undefined).banner) this.#noteDefaultVhost(undefined);
    const showsDryRun = command.showsDryRun || usesPattern(command, input.flags) || isSearch(this.#invocation);
    if (input.flags['dry-run'] && !showsDryRun) return await this.#dryRun();
    if (onManyNodes(command, input.flags)) return await gaps.failAfter(() => this.#onManyNodes());
    const run = () => gaps.failAfter(() => this.#attempt());
    const code = await acceptingRefusals(this.#invocation, () => cluster.retry?.command(run) ?? run());
    if (input.flags['dry-run']) terminal.note('--dry-run: nothing was changed.');
    return code;
  }

  async #attempt(): Promise<number> {
    const earlier = this.#shared.toolAnswer;
    const code = await (this.#invocation.command.mayEndLogin ? this.#watchingLogin() : this.#onTarget());
    if (code !== 0 || invokedTool() !== undefined) return code;
    const tool = this.#shared.toolAnswer === earlier ? undefined : this.#shared.toolAnswer;
    if (!this.#hasRows && listsOneVhost(this.#invocation))
      await (await import('./missing-vhost.ts')).reportMissingVhost(this.#invocation, tool);
    if (tool !== undefined) await this.#instance(undefined).checkToolAnswer?.(tool.node);
    return code;
  }

  async #watchingLogin(): Promise<number> {
    const { input, cluster, settings, terminal } = this.#invocation;
    const { watchLogin } = await import('../../cluster/lost-login.ts');
    const lostLogin = await watchLogin(cluster, settings, { username: input.args.username, vhost: input.flags.vhost });
    const code = await this.#onTarget();
    for (const line of code === 0 ? await lostLogin() : []) terminal.note(line);
    return code;
  }

  async #onTarget(): Promise<number> {
    const { command, input, cluster, name } = this.#invocation;
    const unnamed = (error: unknown) => {
      if (command.awaitsTarget && error instanceof Unavailable) return cluster.nodes[0];
      throw error;
    };
    const target = () => (command.failsOver ? this.#wellMember() : cluster.target());
    const node = command.target === 'node' ? await target().catch(unnamed) : undefined;
    const instance = this.#instance(node);
    // With timeout 0, rabbitmqctl fails on its first request, before the banner.
    if (input.flags.timeout === 0) throw new TimedOut(`operation ${name} timed out. Timeout value used: 0`);
    await this.#passLossGate(instance);
    try {
      return await this.#print(await this.#result(instance), instance);
    } catch (error) {
      const reason = this.#fallbackReason(error);
      if (reason !== undefined)
        return this.#fallBackToNodeTool(node, reason, error).catch((failure: unknown) =>
          answerOverHttpAlone(instance, this.#invocation, { httpError: error, failure }, async (alone) =>
            this.#print(await this.#result(alone), alone),
          ),
        );
      if (isErrorAfterBanner(error)) await this.#banner(instance);
      throw command.tool === undefined ? error : addApiOnlyHint(error, narrowsVhost(command, input.flags));
    }
  }

  /** `run` follows even if HTTP has failed here, because it may have checks of its own before the fallback. */
  async #passLossGate(instance: CommandInstance): Promise<void> {
    if (!reportsLosses(instance)) return;
    const { passLossGate } = await import('./loss-gate.ts');
    await passLossGate(this.#invocation, instance).catch((error: unknown) => {
      if (this.#fallbackReason(error) === undefined) throw error;
      return passLossGate(this.#invocation, instance, error);
    });
  }

  /** --dry-run: prints only the losses, the banner and a note. If the command defines no banner, the node tool prints its own. */
  async #dryRun(): Promise<number> {
    const { command, input, cluster, plan, terminal } = this.#invocation;
    const target = async () => (command.target === 'node' ? cluster.target() : undefined);
    if (reportsLosses(this.#instance(undefined)) && !onManyNodes(command, input.flags))
      await this.#passLossGate(this.#instance(await target()));
    if (onManyNodes(command, input.flags) || command.tool === undefined || input.flags.output !== undefined) {
      const { dryRunNote } = await import('./dry-run.ts');
      terminal.note(dryRunNote(this.#invocation, this.#instance(undefined).argv));
      return 0;
    }
    const instance = this.#instance(await target());
    if (instance.banner !== undefined) await this.#banner(instance);
    const code = instance.banner === undefined ? await plan.print(instance.nodeTool(), {}) : 0;
    if (code === 0) terminal.note('--dry-run: nothing was run.');
    return code;
  }

  /** Runs on several nodes in parallel, with one result each. */
  async #onManyNodes(): Promise<number> {
    const { cluster, plan, input, terminal } = this.#invocation;
    const reasons = new Set<string>();
    const nodes = await selectNodes(cluster, input.flags, terminal);
    const results = new Map(nodes.map((node) => [node.name, () => this.#runOnNode(node, reasons)]));
    return plan.print({ kind: 'perNode', results, parallel: input.flags.parallel }, {});
  }

  async #runOnNode(node: Node, reasons: Set<string>): Promise<Result> {
    const instance = this.#instance(node);
    await this.#passLossGate(instance);
    try {
      return await applyListOptions(await resultOf(instance, this.#invocation), this.#listOptions);
    } catch (error) {
      const reason = this.#fallbackReason(error);
      if (reason === undefined) throw await withOldVersionHint(error, node);
      rejectListOptions(this.#listOptions, reason);
      await this.#refuseLentRights(error);
      return (await this.#askDirectly(instance, node, reason, reasons)) ?? instance.fallback();
    }
  }

  /** The first step of a fallback. Says who answers and why, unless the reason is among the `noted` ones. */
  async #askDirectly(instance: CommandInstance, node: Node, reason: string, noted: Set<string>) {
    const { command, cluster, terminal } = this.#invocation;
    let result: Result | undefined;
    try {
      // Only the calls of the node tool are repeated.
      if (cluster.retry === undefined) result = await instance.askDirectly?.(node);
      return result;
    } finally {
      if (!noted.has(reason)) terminal.note(result ? directNotice(reason) : toolNotice(command.tool, reason));
      noted.add(reason);
    }
  }

  async #result(instance: CommandInstance): Promise<Result> {
    const { command, proc, terminal } = this.#invocation;
    // On a terminal, show the banner early if the command is slow. In a pipe, only the line order matters.
    const show = () => terminal.asking || void this.#banner(instance).catch(() => undefined);
    // The node tool's banner cannot be suppressed when it reads a password from stdin.
    const mayComeEarly = proc.stdout.isTTY === true && !takesSecret(command);
    const bannerTimer = mayComeEarly ? setTimeout(show, 400) : undefined;
    try {
      const result = await resultOf(instance, this.#invocation);
      this.#hasRows = result.kind === 'rows' && Array.isArray(result.rows) && result.rows.length > 0;
      const tracked = notifyOnRows(result, () => {
        this.#hasRows = true;
      });
      return await applyListOptions(tracked, this.#listOptions);
    } finally {
      clearTimeout(bannerTimer);
    }
  }

  async #print(result: Result, instance: CommandInstance): Promise<number> {
    if (result.kind !== 'rows' || result.describeLoss === undefined) return this.#write(result, instance);
    const { proc, terminal } = this.#invocation;
    try {
      const code = await this.#write(result, instance);
      if (outlet(proc.stdout).closed) terminal.note(`Warning: the output was closed. ${result.describeLoss()}`);
      return code;
    } catch (error) {
      // The usual hint advises running the command again.
      throw error instanceof CliError ? Object.assign(error, { hint: result.describeLoss() }) : error;
    }
  }

  async #write(result: Result, instance: CommandInstance): Promise<number> {
    const { plan, cluster, input } = this.#invocation;
    if (result.kind !== 'passed') await this.#banner(instance);
    // JSON would say "ok", as if the change were made.
    if (result.kind === 'nothing' && plan.outputFormat === 'json' && input.flags['dry-run']) return 0;
    // The command has succeeded; a failed lookup of the node name or OTP release must not make it fail.
    if (result.kind === 'nothing') {
      const node = plan.namesNode ? await cluster.answering().catch(() => undefined) : undefined;
      return plan.print(result, node === undefined ? {} : { node: node.name });
    }
    const printsTerms = result.kind === 'rows' || result.kind === 'value';
    const tracked = notifyOnRows(result, () => {
      this.#rowsPrinted = true;
    });
    if (plan.isCsv)
      return plan.print((await import('../printing/csv-controls.ts')).escapeCsvControls(tracked, instance), {});
    if (!plan.needsOtp || !printsTerms) return plan.print(tracked, {});
    const { erlang } = await instance.version().catch(() => ({ erlang: '27' }));
    return plan.print(tracked, { otp: Number.parseInt(erlang, 10) });
  }

  async #banner(instance: CommandInstance): Promise<void> {
    const { plan } = this.#invocation;
    if (this.#bannerHandled) return;
    this.#bannerHandled = true;
    if (!plan.showsBanner) return;
    const banner = await bannerOf(instance, this.#invocation);
    this.#noteDefaultVhost(banner);
    if (banner === undefined) return;
    this.#shared.bannerSeen = true;
    await plan.printBanner(typeof banner === 'string' ? [banner] : banner);
  }

  /** The command line does not show a default virtual host, so stderr does unless the banner has it. */
  #noteDefaultVhost(banner: Banner): void {
    const { input, plan, settings, terminal } = this.#invocation;
    const vhost = input.defaultVhost;
    if (vhost === undefined || this.#vhostShown || !plan.showsBanner) return;
    this.#vhostShown = true;
    if ([banner ?? []].flat().some((line) => line.replace(/^.*?(vhost|virtual host)|.*/i, '').includes(vhost))) return;
    terminal.note(visible(`Using the virtual host "${vhost}", the default of ${settings.entry}.`));
  }

  #fallbackReason(error: unknown): string | undefined {
    const { command, input, settings } = this.#invocation;
    // --all-vhosts has a fallback of its own: the same arguments would list only one virtual host.
    if (this.#rowsPrinted || listsAllVhosts(this.#invocation) || usesPattern(command, input.flags)) return undefined;
    if (narrowsVhost(command, input.flags)) return undefined;
    return fallbackReason(error, command, settings.apiOnly.value);
  }

  /**
   * Falls back to the target's node tool. For cluster-wide commands, uses any reachable machine, starting with the node
   * that answered over HTTP.
   */
  async #fallBackToNodeTool(node: Node | undefined, reason: string, httpError: unknown): Promise<number> {
    const { command, cluster, settings, plan, terminal, gaps } = this.#invocation;
    rejectListOptions(this.#listOptions, reason);
    await this.#refuseLentRights(httpError);
    gaps.forgetHidden();
    const noted = new Set<string>();
    const first = node ?? (await (httpError instanceof NotOverHttp ? this.#wellMember() : cluster.answering()));
    const others = node === undefined && !settings.nodeGiven ? cluster.nodes : [];
    const candidates = [...new Set([first, ...others.filter((other) => !cluster.isCutOff?.(other))])];
    const failures: NodeToolFailure[] = [];
    for (const [index, candidate] of candidates.entries()) {
      const instance = this.#instance(node, candidate);
      const answer = instance.fallback();
      const next = candidates[index + 1];
      try {
        const direct = await this.#askDirectly(instance, candidate, reason, noted);
        if (direct !== undefined) {
          this.#shared.toolAnswer = { node: candidate };
          return await this.#print(direct, instance);
        }
        return await plan.print(
          next && answer.kind === 'passed'
            ? throwIfNodeDown(answer, candidate.name, command.repeatable === true)
            : answer,
          {},
        );
      } catch (error) {
        failures.push([candidate.name, error]);
        if (!(error instanceof CliError) || !('reached' in error) || error.reached !== false) break;
        if (next !== undefined) terminal.note(`${error.message}: trying ${next.name}`);
      }
    }
    throw combineFailures(httpError, failures);
  }

  async #refuseLentRights(httpError: unknown): Promise<void> {
    const { command, name, input, cluster, settings } = this.#invocation;
    if (command.needs.via !== 'http' || onlyReads(this.#invocation) || !settings.nodes[0].api.credentialsGiven) return;
    const { tag, queuePermission: permission } = command.needs;
    const [vhost, first] = [String(input.flags.vhost), String(Object.values(input.args)[0])];
    const change = {
      command: name,
      tag,
      queue: permission && { vhost, name: first, permission },
      isRisky: command.risky,
    };
    await (await import('../../cluster/lent-rights.ts')).refuseLentRights(cluster, change, httpError);
  }

  /** Under a node tool's name, no further request may change who answers. */
  #wellMember(): Promise<Node> {
    const { cluster } = this.#invocation;
    return (invokedTool() === undefined ? cluster.chooseMember?.() : undefined) ?? cluster.answering();
  }

  #instance(node: Node | undefined, toolNode = node): CommandInstance {
    return this.#invocation.instance(createContext(this.#invocation, this.#shared, node, toolNode));
  }
}

const reportsLosses = (instance: CommandInstance): boolean => 'sideEffects' in instance || 'namedLosses' in instance;

/** Calls the command's `run`: once, or for each virtual host. */
async function resultOf(instance: CommandInstance, invocation: Invocation): Promise<Result> {
  const { command, input, cluster } = invocation;
  if (listsAllVhosts(invocation)) return (await import('./all-vhosts.ts')).listAllVhosts(instance, invocation);
  const repeatsNode = command.repeatable && onManyNodes(command, input.flags);
  return repeatsNode && cluster.retry ? cluster.retry.step(() => instance.run(), isTemporary) : instance.run();
}

/** The command's own banner would name one virtual host. */
const bannerOf = async (instance: CommandInstance, invocation: Invocation): Promise<Banner> =>
  allVhostsBanner(invocation) ?? instance.banner?.();

function allVhostsBanner({ command, input }: Invocation): string | undefined {
  const flag: AllVhostsFlag | undefined = command.flags['all-vhosts'];
  return input.flags['all-vhosts'] === true ? flag?.banner : undefined;
}

/** Only the option of lists has a banner. A command that changes something handles --all-vhosts itself. */
const listsAllVhosts = (invocation: Invocation): boolean => allVhostsBanner(invocation) !== undefined;

function listsOneVhost({ command, input }: Invocation): boolean {
  if (narrowsVhost(command, input.flags)) return command.returnsRows;
  const flag: AllVhostsFlag | undefined = command.flags['all-vhosts'];
  return flag?.banner !== undefined && input.flags['all-vhosts'] !== true && input.flags.global !== true;
}

/** Wraps streamed rows to call `onRows` before the first one is printed. */
function notifyOnRows(result: Result, onRows: () => void): Result {
  if (result.kind !== 'rows' || !(Symbol.asyncIterator in result.rows)) return result;
  const rows = mapBatches(result.rows, (batch) => {
    if (batch.length > 0) onRows();
    return batch;
  });
  return { ...result, rows };
}
