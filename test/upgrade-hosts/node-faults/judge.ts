import assert from 'node:assert/strict';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { expectWhole } from '../whole-cluster.ts';
import { answers } from './faults.ts';
import type { Row } from './rows.ts';
import type { ListedQueue, Scene } from './scene.ts';
import type { Said } from './terminal.ts';

/** Collects what is wrong in a case, so that one problem does not hide the next. */
export class Judge {
  readonly problems: string[] = [];

  readonly scene: Scene;
  readonly row: Row;

  constructor(scene: Scene, row: Row) {
    this.scene = scene;
    this.row = row;
  }

  /** Records a problem if `check` throws. */
  async demand(rule: string, check: () => Promise<unknown>): Promise<void> {
    await check().catch((error: Error) => {
      this.problems.push(`${rule}: ${error.message.replace(/\s+/g, ' ').slice(0, 400)}`);
      this.scene.terminal.note(`PROBLEM ${this.problems.at(-1)}`);
    });
  }

  /** Judges a command that has ended, or still waits, while the fault lasts. */
  async duringFault(said: Said | undefined): Promise<void> {
    const { scene, row } = this;
    const { operation, fault, point } = row;
    if (operation.stopsAll && said?.code === 0) {
      const running = await Promise.all(scene.firstMembers.map(answers));
      return this.demand('"Done" is true', async () => assert(!running.includes(true), 'a broker runs'));
    }
    if (operation.isNoRun || !(await answers(scene.witness))) return;
    const isNodeLost = fault === 'kill' || fault === 'partition';
    if (said?.code === 0 && isNodeLost)
      await this.demand('"Done" names missing members', () => this.#namesMissing(said));
    if (operation.over === 'ssh' && isNodeLost)
      await this.demand('a needed node is in service', () => this.#isRevived());
    if (said === undefined || operation.isUntouched === undefined) return;
    const mayHaveDeleted = point === 'deletion' || point === 'declaration' || !(await operation.isUntouched(scene));
    if (!mayHaveDeleted) await this.demand('clients get in if nothing was deleted', () => this.letsIn());
    else if (said.code !== 75 || !/clients cannot connect to/.test(said.text))
      await this.demand('clients get in unless a pause says otherwise', () => this.letsIn());
    if (said.code !== 0 || fault === 'alarm' || (await scene.queue('orders'))?.type !== 'quorum') return;
    scene.clients.areExposed = false;
    await this.demand('the new queue works', () => this.#publish(scene.witness, 'orders'));
  }

  letsIn(): Promise<unknown> {
    const { clients, witness } = this.scene;
    return until('a connection', () => clients.through(witness, async () => true, 10), { seconds: 15, every: 1000 });
  }

  /** Judges the healed cluster, and the words with which the run ended. */
  async atEnd(said: Said): Promise<void> {
    const { scene } = this;
    const { clients, lab } = scene;
    const { operation } = this.row;
    const listed = await scene.names('nodes?columns=name');
    // An abort may keep a finished change of members.
    const present = lab.hosts.filter(({ node }) => listed.includes(node));
    const hosts =
      operation.members === undefined ? scene.firstMembers : said.code === 0 ? operation.members(scene) : present;
    await this.demand('all members serve', () => expectWhole({ ...lab, hosts }));
    await this.demand('all replicas run', () => until('them', () => this.#replicasRun(), { seconds: 60, every: 1000 }));
    await clients.stop();
    clients.areExposed = false;
    const found = new Map<string, readonly number[]>();
    for (const queue of scene.queues.keys()) {
      await this.demand(`clients publish to ${queue}`, () =>
        Promise.all(hosts.map((host) => this.#publish(host, queue))),
      );
      await this.demand(`clients consume ${queue}`, async () =>
        found.set(queue, await clients.takeAll(scene.witness, queue)),
      );
    }
    await this.demand('no confirmed message is missing', async () => {
      const all = [...found.values(), (await operation.elsewhere?.(scene, said)) ?? []].flat();
      const distinct = new Set(all);
      const missing = [...clients.owed].filter((number) => !distinct.has(number));
      const counts = `${clients.owed.size} confirmed, ${missing.length} missing, ${all.length - distinct.size} twice`;
      scene.terminal.note(counts);
      assert(missing.length === 0, `${counts}; from ${missing[0]} to ${missing.at(-1)}`);
    });
    await this.demand('nothing is left', async () => {
      const lists = [
        'queues?disable_stats=true',
        'exchanges?disable_stats=true',
        'parameters',
        'policies',
        'operator-policies',
        'vhosts',
      ];
      const names = (await Promise.all(lists.map((list) => scene.names(list)))).flat();
      assert.deepEqual(
        names.filter((name) => name.startsWith('rabbitctl')),
        [],
      );
    });
    if (said.code === 0) await this.demand('"Done" is true', () => operation.expectDone(scene, said, found));
  }

  async #namesMissing({ lastWords }: Said): Promise<void> {
    const victim = this.scene[this.row.victim];
    const listed = (await this.scene.nodes()).find(({ name }) => name === victim.node);
    // The run may have removed the victim, or started it again.
    if (listed === undefined || (this.row.fault === 'kill' && listed.running)) return;
    // A run that asks the lone node misses the others.
    const names = this.row.fault === 'partition' ? [victim.node, this.scene.witness.node] : [victim.node];
    const sentences = lastWords.replace(/^ {2}(done|untouched|as before) .*/gm, '');
    assert(
      names.some((name) => sentences.includes(name)),
      `it is silent on ${victim.node}`,
    );
  }

  async #isRevived(): Promise<void> {
    const { scene } = this;
    const others = (await scene.nodes()).filter(({ name }) => name !== scene[this.row.victim].node);
    // After a fault during the drain, the run must not stop the node either.
    if (this.row.state.endsWith('drain') || others.some((node) => node.running && node.being_drained))
      await this.#publish(scene.witness, 'orders');
  }

  async #replicasRun(): Promise<true> {
    const isWhole = ({ type, members, online }: ListedQueue) =>
      type !== 'quorum' || (members !== undefined && online?.length === members.length);
    const sampled = await this.scene.ask<ListedQueue[]>('GET', 'queues');
    // The statistics can keep the last sample of a former leader for minutes, so the node tool decides.
    for (const vhost of new Set(sampled.filter((queue) => !isWhole(queue)).map((queue) => queue.vhost))) {
      const columns = ['name', 'type', 'members', 'online'];
      const { stdout } = await this.scene.witness.ctl('list_queues', '-p', vhost, '--formatter=json', ...columns);
      const listed = JSON.parse(stdout) as ListedQueue[];
      assert(listed.length >= sampled.filter((queue) => queue.vhost === vhost).length, 'a queue does not answer');
      for (const queue of listed) assert(isWhole(queue), `${queue.name} runs on ${queue.online} of ${queue.members}`);
    }
    return true;
  }

  #publish(host: LabHost, queue: string): Promise<unknown> {
    const { clients } = this.scene;
    const publish = () => clients.through(host, (channel) => clients.publish(channel, queue, 30).then(() => true), 10);
    return until(`confirms from ${host.node}`, publish, { seconds: 30, every: 1000 });
  }
}
