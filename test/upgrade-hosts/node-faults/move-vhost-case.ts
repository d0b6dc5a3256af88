// Plays a row of move-vhost: from blue to green, of which one has three nodes and suffers the fault.
// Green serves another application in the same virtual host.

import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Lab } from '../../lab/lab.ts';
import { stopwatch } from '../../lab/report.ts';
import { until } from '../../lab/until.ts';
import { Clients } from './clients.ts';
import { Judge } from './judge.ts';
import type { Row } from './rows.ts';
import { heal, isOver, keepEvidence, results, typeUntilFault, wayOut } from './run-case.ts';
import { Scene } from './scene.ts';
import { Strike } from './strike.ts';
import { type Said, Terminal } from './terminal.ts';

const queues = { orders: 'quorum', invoices: 'classic' };
const limit = { 'max-connections': 77 };
const states = ['copy-definitions', 'lock-out', 'move', 'let-in', 'last-messages', 'move-back'];
const limits = (seconds: number) => `--state-timeout ${states.map((state) => `${state}=${seconds}`).join()}`;

/** Seconds after which the fault is healed under a command that still runs. */
const patience = 50;

const entry = (name: string, { hosts, username, passwordFile }: Lab) => `[clusters.${name}]
nodes = ${JSON.stringify(hosts.map(({ node }) => node))}
api = { url = "http://{host}:15672", username = "${username}", password_file = "${passwordFile}" }
api_only = true
${hosts.map(({ node, address }) => `node."${node}".api.url = "http://${address}:15672"\n`).join('')}`;

export class MoveCase {
  readonly #blue: Scene;
  readonly #green: Scene;
  readonly #strike: Strike;
  readonly #judge: Judge;
  readonly #ending: string | undefined;
  /** The application that green has before the move. */
  readonly #billing: Clients;
  #isWatching = true;

  /**
   * `name` is `move-vhost-SIDE STATE[/midway] FAULT VICTIM CLUSTER [abort|restart|undone]`. SIDE has the three nodes.
   * With `undone`, the victim wins the partition after the move has ended, and brings the lock back.
   */
  constructor(three: Lab, one: Lab, name: string) {
    const [side, moment = '', fault, victim, cluster, ending] = name.split(' ');
    const [state, point] = moment.split('/');
    const operation = { isMidway: () => this.#hasReceived(state === 'move-back' ? this.#blue : this.#green) };
    const row = { name, operation, state, point, fault, victim, cluster, ending: 'resume' } as unknown as Row;
    const terminal = new Terminal(three, join(results, `${name.replace(/[ /]/g, '_')}.log`));
    const struck = new Scene(three, terminal, row.cluster, point === 'midway' ? 3000 : 200);
    const spared = new Scene(one, terminal, '4.3', struck.backlog, struck.vhost);
    if (victim === 'asked') struck.witness = struck.leader;
    [this.#blue, this.#green] = side === 'move-vhost-source' ? [struck, spared] : [spared, struck];
    this.#strike = new Strike(struck, ending === 'abort' ? { ...row, ending } : row);
    this.#judge = new Judge(struck, row);
    this.#ending = ending;
    this.#billing = new Clients(struck.vhost, { username: 'billing', password: this.#green.lab.password });
    const config = `default = "blue"\n${entry('blue', this.#blue.lab)}${entry('green', this.#green.lab)}`;
    writeFileSync(terminal.operator.configFile, config);
  }

  /** Returns what was wrong. Writes the verdict and a transcript to `results`. */
  async run(): Promise<readonly string[]> {
    const { scene, row } = this.#strike;
    const { problems } = this.#judge;
    const seconds = stopwatch();
    await this.#prepare();
    const watch = this.#judge.demand('at most one side serves', () => this.#watch());
    await this.#judge.demand('the case reaches its end', async () => this.#judgeEnd(await this.#play()));
    this.#isWatching = false;
    await Promise.all([watch, this.#blue.clients.stop()]);
    if (problems.length > 0) await keepEvidence(scene);
    scene.terminal.close();
    const verdict = problems.length === 0 ? 'passed' : `FAILED ${problems.join(' | ')}`;
    appendFileSync(join(results, 'verdicts'), `${row.name} (${seconds()}): ${verdict}\n`);
    for (const side of problems.length === 0 ? [this.#blue, this.#green] : []) {
      await side.close();
      for (const user of await side.names('users'))
        if (['app', 'billing'].includes(user)) await side.ask('DELETE', `users/${user}`);
    }
    return problems;
  }

  async #prepare(): Promise<void> {
    const [blue, green] = [this.#blue, this.#green];
    const { vhost, clients } = blue;
    await blue.open();
    await green.ask('PUT', `vhosts/${vhost}`, {});
    for (const side of [blue, green])
      await side.ask('PUT', `vhost-limits/${vhost}/max-connections`, { value: limit['max-connections'] });
    await green.ask('PUT', 'users/billing', { password: green.lab.password, tags: '' });
    await green.ask('PUT', `permissions/${vhost}/billing`, { configure: '.*', write: '.*', read: '.*' });
    const home = green.lab.hosts[1] ?? green.witness;
    await until('billing to connect', () => this.#billing.through(home, async () => true));
    await this.#billing.through(home, async (channel) => {
      await channel.assertQueue('ledger');
      await channel.bindQueue('ledger', 'amq.direct', 'ledger');
      await this.#billing.publish(channel, 'ledger', 100);
    });
    // The queues that a run declares live on the node that it asks.
    const isGreenPrepared = this.#strike.scene === green && this.#strike.row.victim === 'leader';
    for (const side of isGreenPrepared ? [blue, green] : [blue]) {
      for (const [name, type] of Object.entries(queues)) {
        const queue = { durable: true, arguments: { 'x-queue-type': type } };
        await side.ask('PUT', `queues/${vhost}/${name}`, queue, side.lab.hosts[1]);
        await side.ask('POST', `bindings/${vhost}/e/amq.direct/q/${name}`, { routing_key: name });
      }
      await side.ask('DELETE', `permissions/${vhost}/${side.lab.username}`);
    }
    for (const name of Object.keys(queues)) {
      // A restart may drop these, but not without a word.
      const persistent = name !== 'invoices' || this.#strike.row.fault !== 'restart';
      clients.areExposed = !persistent;
      await clients.through(blue.witness, (channel) => clients.publish(channel, name, blue.backlog, { persistent }));
      clients.areExposed = false;
    }
    for (const name of Object.keys(queues)) clients.keepPublishing([...blue.lab.hosts, ...green.lab.hosts], name);
    if (this.#ending === 'undone') clients.crowd(blue.third);
  }

  async #play(): Promise<Said> {
    const { scene, row } = this.#strike;
    const { terminal } = scene;
    const next = (said: Said, seconds: number) =>
      `${wayOut(said, row.ending).replace(/ --state-timeout \S+/, '')} ${limits(seconds)}`;
    let line = `rabbitctl -C blue move-vhost -p ${scene.vhost} --to green --allow-queued-messages --allow-target-clients ${limits(20)}`;
    if (row.state === 'hook-switch') line += ` --hook-switch 'sleep 5'`;
    // A hook that fails pauses the run when all messages are on green.
    if (row.state === 'move-back') line = next(await terminal.type(`${line} --hook-switch false`), 20);
    let { running } = await typeUntilFault(this.#strike, line);
    const awaitEnd = () => Promise.race([running, sleep(patience * 1000, undefined, { ref: false })]);
    const early = await awaitEnd();
    if (early !== undefined && !isOver(early) && row.ending === 'abort' && row.state !== 'move-back') {
      running = terminal.type(next(early, 20));
      await awaitEnd();
    }
    await heal(scene, row);
    let said = await running;
    if (this.#ending === 'undone') {
      const hasLock = async () => (await scene.names('global-parameters')).includes('rabbitctl_lock');
      await until('the lock to come back', hasLock, { seconds: 90, every: 1000 });
      const abort = 'rabbitctl -C blue move-vhost abort --take-over';
      await this.#green.witness.stopBroker();
      const refusesBlindly = async () =>
        (await terminal.type(abort)).text.includes('does not report whether it already accepts clients');
      await until('the abort to refuse while green is down', refusesBlindly, { seconds: 60, every: 3000 });
      await this.#green.witness.startBroker();
      said = await terminal.type(abort);
      // The second text appears if the clients have emptied green.
      assert.match(said.text, /the two records disagree|has neither the record of this run/);
      said = await terminal.type(`${wayOut(said, 'resume')} ${limits(60)}`);
    }
    for (let tries = 0; !isOver(said); tries++) {
      assert(tries < 3, `the printed commands do not end the run: ${said.lastWords}`);
      said = await terminal.type(next(said, 60));
    }
    return said;
  }

  async #judgeEnd({ code, lastWords }: Said): Promise<void> {
    const [blue, green, judge] = [this.#blue, this.#green, this.#judge];
    const { vhost, clients, terminal } = blue;
    const named = /(blue|green) serves/.exec(lastWords)?.[1] ?? assert.fail(`no side is said to serve: ${lastWords}`);
    assert(code !== 0 || named === 'green', lastWords);
    const [serving, closed] = named === 'green' ? [green, blue] : [blue, green];
    await clients.stop();
    this.#isWatching = false;
    const servesAlone = async () => {
      for (const host of serving.lab.hosts)
        await until(`${host.node} to serve`, () => clients.through(host, async () => true), { seconds: 60 });
      assert(!(await this.#accepts(closed)), 'both serve');
    };
    await judge.demand(`only ${named} serves`, servesAlone);
    if (this.#ending === 'restart') {
      const hosts = [...blue.lab.hosts, ...green.lab.hosts];
      await Promise.all(hosts.map((host) => host.stopBroker()));
      await Promise.all(hosts.map((host) => host.startBroker()));
      await judge.demand(`only ${named} serves after a restart`, servesAlone);
    }
    await judge.demand('no confirmed message is missing', async () => {
      const all: number[] = [];
      for (const name of Object.keys(queues)) all.push(...(await clients.takeAll(serving.witness, name)));
      const distinct = new Set(all);
      const missing = [...clients.owed].filter((number) => !distinct.has(number));
      const twice = all.length - distinct.size;
      const counts = `${clients.owed.size} confirmed, ${missing.length} missing, ${twice} twice`;
      terminal.note(counts);
      assert(missing.length === 0, `${counts}; from ${missing[0]} to ${missing.at(-1)}`);
      // The numbers begin with the backlogs of both queues.
      if (Array.from({ length: 2 * blue.backlog }).some((_, number) => !distinct.has(number)))
        assert.match(readFileSync(terminal.transcript, 'utf8'), /lack messages.*invoices.*abort first/s);
      assert(twice === 0 || /twice|duplicate/.test(lastWords), `${counts}, but the last words admit no duplicate`);
      const admitted = Number(/Up to (\d+) message/.exec(lastWords)?.[1] ?? twice);
      assert(twice <= admitted, `${counts}, but the last words admit only ${admitted}`);
    });
    await judge.demand('the other application connects to green, and has all its messages', async () => {
      const numbers = await this.#billing.takeAll(green.witness, 'ledger');
      assert.deepEqual(numbers, [...Array(100).keys()]);
      assert.deepEqual(await green.ask('GET', `vhost-limits/${vhost}`), [{ vhost, value: limit }]);
    });
    await judge.demand('nothing is left', async () => {
      const lists = ['users', 'global-parameters', 'exchanges?disable_stats=true'];
      const names = await Promise.all([blue, green].flatMap((side) => lists.map((list) => side.names(list))));
      const left = names.flat().filter((name) => /^rabbitctl(?!_vhost_moves)/.test(name));
      assert.deepEqual(left, []);
    });
    await judge.demand('the permissions and the limit are as before', async () => {
      const permission = { user: 'app', vhost, configure: '.*', write: '.*', read: '.*' };
      assert.deepEqual(await blue.ask('GET', `vhosts/${vhost}/permissions`), [permission]);
      assert.deepEqual(await serving.ask('GET', `permissions/${vhost}/app`), permission);
      assert.deepEqual(await serving.ask('GET', `vhost-limits/${vhost}`), [{ vhost, value: limit }]);
    });
  }

  /** Asks the sides in turn. One yes after another may be the switch, so it takes three. */
  async #watch(): Promise<void> {
    for (let turn = 0, inRow = 0; this.#isWatching; turn++) {
      inRow = (await this.#accepts(turn % 2 ? this.#green : this.#blue)) ? inRow + 1 : 0;
      assert(inRow < 3, 'both accept the application');
      if (inRow === 0) await sleep(500);
    }
  }

  #accepts({ lab }: Scene): Promise<boolean> {
    const attempts = lab.hosts.map((host) => this.#blue.clients.through(host, async () => true, 3));
    return Promise.any(attempts).catch(() => false);
  }

  /** The count of a classic queue is never old. */
  async #hasReceived(side: Scene): Promise<boolean> {
    const path = `queues/${side.vhost}/invoices?disable_stats=true&enable_queue_totals=true`;
    return (await side.ask<{ messages: number }>('GET', path)).messages > 0;
  }
}
