// From 4.4, the HTTP API shows no password hashes. From 4.3.9 and 4.4.2, a change of permissions closes connections.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { newestSuite } from '../../lab/repacked.ts';
import { until } from '../../lab/until.ts';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { Issuer } from '../json-web-token.ts';
import { Broker } from '../move-vhost/broker.ts';
import { back, type MoveScene, moveScene, type Place, range, there } from '../move-vhost/scene.ts';
import { Operator } from '../operator.ts';
import { outputOf, toolSays } from '../states.ts';

const timeout = 300_000;
const placeOf = (lab: Lab): Place => [lab, lab.hosts[0] as LabHost];
const all = { configure: '.*', write: '.*', read: '.*' };
const limited = { ...all, configure: '^app' };
const queues = { classic: {}, quorum: { 'x-queue-type': 'quorum' } };

/** Resolves to a function that says whether the connection is still open. */
async function connected(broker: Broker, ...login: string[]) {
  const { connection, channel } = await broker.connect(...login);
  onTestFinished(async () => void (await Promise.allSettled([connection.close()])));
  return () => Promise.try(() => channel.checkExchange('amq.direct')).then(Boolean, () => false);
}

const logsIn = (broker: Broker, ...login: string[]) =>
  connected(broker, ...login).then(
    (isOpen) => isOpen(),
    () => false,
  );

async function addUser({ vhost, blue, green }: MoveScene, on: Broker, suffix: string, fields: object) {
  const user = `${vhost}-${suffix}`;
  onTestFinished(
    async () => void (await Promise.allSettled([blue, green].map((side) => side.ask('DELETE', `users/${user}`)))),
  );
  await on.ask('PUT', `users/${user}`, { tags: '', ...fields });
  await on.ask('PUT', `permissions/V/${user}`, all);
  return user;
}

function movesKeepPasswords(name: string, from: () => Lab, to: () => Lab): void {
  test(`a move ${name} keeps messages and passwords, and blocks on a namesake`, { timeout }, async () => {
    const scene = await moveScene(placeOf(from()), placeOf(to()));
    const { vhost, blue, green, type, expectClean } = scene;
    const withoutPassword = await addUser(scene, blue, 'certificate', { password_hash: '' });
    for (const [queue, args] of Object.entries(queues)) await blue.fill(queue, 500, args);

    await green.ask('PUT', 'users/V', { password: 'another', tags: '' });
    expect(await type(there, 69)).toMatch(new RegExp(`another password\\s+hash[^]*${vhost}`));
    await green.ask('DELETE', 'users/V');

    await type(there);
    expect([await blue.serves(), await green.serves()]).toEqual([false, true]);
    expect(await logsIn(green, withoutPassword, '')).toBe(false);
    await type(back);
    for (const queue of Object.keys(queues)) expect(await blue.numbers(queue)).toEqual(range(500));
    await expectClean();
  });
}

async function firstNode(lab: Lab) {
  const broker = new Broker('lab', ...placeOf(lab), 'shop');
  const operator = new Operator(lab, { hosts: lab.hosts });
  onTestFinished(() => broker.remove().finally(() => operator.leave()));
  await broker.create();
  const type = async (...argv: string[]) => {
    const ran = await operator.runAs({ deadline: 280 }, ...argv);
    expect(ran.code, `${ran.stdout}${ran.stderr}`).toBe(0);
  };
  return { broker, type };
}

withOwnLab({ suite: newestSuite, hosts: 2, prefix: 'ud' }, 'a new cluster of the newest release', (lab) => {
  test('set_user_tags and create-cluster --admin keep the password', { timeout }, async () => {
    const { broker, type } = await firstNode(lab());
    await type('--api-only', 'set_user_tags', 'shop', 'monitoring');
    expect([(await broker.ask('GET', 'users/V')).tags, await broker.serves()]).toEqual([['monitoring'], true]);
    await type('create-cluster', ...lab().hosts.map(({ node }) => node), '--admin', 'shop', '--yes');
    expect((await broker.ask('GET', 'users/V')).tags).toEqual(['monitoring', 'administrator']);
    expect(await broker.serves()).toBe(true);
  });
});

withOwnLab({ suite: newestSuite, hosts: 1, prefix: 'ua' }, 'users of the newest release', (newest) => {
  test('only the changes that the help names close connections', { timeout }, async () => {
    const { broker, type } = await firstNode(newest());
    const topic = ['set_topic_permissions', '-p', 'shop', 'shop', 'amq.topic', '.*', '.*'];
    const closes = async (...argv: string[]) => {
      const isOpen = await connected(broker);
      await type(...argv);
      await until(`${argv[0]} has closed the connection`, async () => !(await isOpen()));
    };
    await closes('set_permissions', '-p', 'shop', 'shop', '^.*', '.*', '.*');
    await closes(...topic);
    const isOpen = await connected(broker);
    await type('set_permissions', '-p', 'shop', 'shop', '^.*', '.*', '.*');
    await type(...topic);
    await type('clear_topic_permissions', '-p', 'shop', 'shop');
    await type('set_user_tags', 'shop', 'management');
    await type('change_password', 'shop', 'secret');
    expect(await isOpen()).toBe(true);
    await closes('clear_permissions', '-p', 'shop', 'shop');
  });

  test('an administrator whose token opens only the prepared virtual host can probe', { timeout }, async () => {
    const { broker, type } = await firstNode(newest());
    const [{ host }, issuer, plugin] = [broker, new Issuer(), 'rabbitmq_auth_backend_oauth2'];
    const pem = `${issuer.publicKey.trimEnd().replaceAll('\n', '\\n')}\\n`;
    const settings = [
      `${plugin}, resource_server_id, <<"rabbitmq">>`,
      `${plugin}, key_config, [{default_key, <<"tests">>}, {signing_keys, #{<<"tests">> => {pem, <<"${pem}">>}}}]`,
      'rabbit, auth_backends, [rabbit_auth_backend_internal, rabbit_auth_backend_oauth2]',
    ];
    outputOf('rabbitmq-plugins enable', await host.run(['rabbitmq-plugins', 'enable', plugin]));
    await toolSays(host, 'eval', `${settings.map((one) => `application:set_env(${one})`).join(', ')}.`);
    const internalOnly = 'application:set_env(rabbit, auth_backends, [rabbit_auth_backend_internal]).';
    onTestFinished(async () => void (await toolSays(host, 'eval', internalOnly)));
    const external = new Operator(newest(), { hosts: [host], anonymous: true, api: { token_file: 'token' } });
    onTestFinished(() => external.leave());
    const rights = Object.keys(all).map((right) => `rabbitmq.${right}:rabbitctl-probe/*`);
    writeFileSync(join(external.home, 'token'), issuer.issue('tests', ['rabbitmq.tag:administrator', ...rights]));
    const probe = async () =>
      (await external.run('--api-only', 'health', '--probe', '--timeout', '60', '--json')).stdout;

    expect(await probe()).toContain('add_vhost rabbitctl-probe');
    await type('add_vhost', 'rabbitctl-probe');
    const { findings, probe: trips } = JSON.parse(await probe());
    expect(findings).not.toContainEqual(expect.objectContaining({ check: 'probe' }));
    expect(trips).toHaveLength(1);
    await type('delete_vhost', 'rabbitctl-probe');
  });

  withOwnLab({ suite: '4.2', hosts: 1, prefix: 'ub' }, 'and an older cluster', (older) => {
    movesKeepPasswords('to the newest release', older, newest);
    movesKeepPasswords('from the newest release', newest, older);

    test('an abort returns the messages and the limited permission before the source opens', { timeout }, async () => {
      const { blue, type, expectClean } = await moveScene(placeOf(newest()), placeOf(older()));
      const { username, password } = newest();
      await blue.ask('PUT', `permissions/V/${username}`, limited);
      await blue.fill('quorum', 100, queues.quorum);
      await type(`${there} --hook-switch false`, 75);
      const abort = type('-C blue move-vhost abort --yes', 76);
      await until('the source serves', () => blue.serves());
      const isOpen = await connected(blue, username, password);
      await abort;
      expect(await blue.ask('GET', `permissions/V/${username}`)).toMatchObject(limited);
      expect([await blue.numbers('quorum'), await isOpen()]).toEqual([range(100), true]);
      await expectClean();
    });

    test('a password that the older release cannot check blocks the move', { timeout }, async () => {
      const scene = await moveScene(placeOf(newest()), placeOf(older()));
      const hashing_algorithm = 'rabbit_password_hashing_pbkdf2_sha256';
      await addUser(scene, scene.blue, 'slow', { password_hash: 'A'.repeat(64), hashing_algorithm });
      expect(await scene.type(there, 69)).toContain('PBKDF2');
    });
  });

  withOwnLab({ suite: newestSuite, hosts: 1, prefix: 'uc' }, 'and a second cluster', (second) => {
    movesKeepPasswords('within the newest release', newest, second);

    test('an application that shares the limited login of rabbitctl stays connected', { timeout }, async () => {
      const scene = await moveScene(placeOf(newest()), placeOf(second()));
      const { blue, green, type } = scene;
      const { username, password } = second();
      await blue.ask('PUT', `permissions/V/${username}`, limited);
      await blue.fill('quorum', 100, queues.quorum);

      const rehearsal = `${there} --definitions-only`;
      await type(rehearsal);
      const rehearsing = await connected(green, username, password);
      await until(
        'the connection is listed',
        async () => (await green.ask<[]>('GET', 'vhosts/V/connections')).length > 0,
      );
      expect(await type(rehearsal, 69)).toMatch(/changes\s+the\s+permissions/);
      expect(await rehearsing()).toBe(true);

      const move = type(`${there} --allow-target-clients`);
      await until('the target is closed', async () => !(await rehearsing()));
      await until('the source is closed', async () => !(await blue.serves()));
      await until('the target serves', () => green.serves());
      const isOpen = await connected(green, username, password);
      await move;
      expect(await green.ask('GET', `permissions/V/${username}`)).toMatchObject(limited);
      expect([await green.numbers('quorum'), await isOpen()]).toEqual([range(100), true]);
    });
  });
});
