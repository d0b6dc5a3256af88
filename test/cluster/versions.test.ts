import { describe, expect, it } from 'vitest';
import { path } from '../../src/api/management-api.ts';
import { type BrokerFacts, deadPort } from './fake-broker.ts';
import { open, startBroker, three } from './opened.ts';

describe('versions', () => {
  it('come from the node tools if HTTP is unavailable', async () => {
    const { cluster, ran } = await open({ node: 'rabbit' }, `[defaults]\napi = { port = ${await deadPort()} }`, {
      rabbitmqctl: { node: 'rabbit@host22.x', result: 'ok', value: { version: '4.0.5' } },
      'rabbitmq-diagnostics': { result: 'ok', value: '27.3.4.1' },
    });
    expect(await (await cluster.target()).version()).toEqual({ rabbitmq: '4.0.5', erlang: '27.3.4.1' });
    expect(ran).toHaveLength(2);
  });

  it('come from the package if the node is down', async () => {
    const { cluster, ran } = await open({ node: 'rabbit' }, `[defaults]\napi = { port = ${await deadPort()} }`, {
      rabbitmqctl: { value: { version: '3.10.8' } },
      'rabbitmq-diagnostics': { result: 'ok', value: ['badrpc', 'nodedown'] },
      'rabbitmq-diagnostics --offline': { result: 'ok', value: 'Erlang/OTP 25.2.3' },
    });
    expect(await (await cluster.target()).version()).toEqual({ rabbitmq: '3.10.8', erlang: '25.2.3' });
    expect(ran).toHaveLength(3);
  });

  it('do not come from the machine with --api-only', async () => {
    const { cluster, ran } = await open({
      node: 'rabbit',
      url: `http://127.0.0.1:${await deadPort()}`,
      'api-only': true,
    });
    await expect((await cluster.target()).version()).rejects.toMatchObject({ exitCode: 69 });
    expect(ran).toEqual([]);
  });
});

describe('the version of a cluster', () => {
  const tools = {
    rabbitmqctl: { value: { version: '4.0.5' } },
    'rabbitmq-diagnostics': { result: 'ok', value: '27.3.4.1' },
  };

  it('comes from the first node that answers, with one request', async () => {
    const b = await startBroker({ name: 'b@lap' });
    const { cluster, ran } = await open({ cluster: 'prod' }, three([await deadPort(), b.port, b.port]));
    expect(await cluster.version()).toEqual({ rabbitmq: '3.10.8', erlang: '25.2.3' });
    await cluster.version();
    expect([b.requests.length, ran]).toEqual([1, []]);
  });

  it('comes from the target’s node tool if no node answers', async () => {
    const dead = await deadPort();
    const { cluster, ran } = await open({ cluster: 'prod' }, three([dead, dead, dead]), tools);
    expect(await cluster.version()).toEqual({ rabbitmq: '4.0.5', erlang: '27.3.4.1' });
    expect(ran[0]).toContain('--node a@lap');
  });

  it('comes from the node tool if the default user guest is refused', async () => {
    const a = await startBroker({ name: 'a@lap', status: 401 });
    const withoutLogin = three([a.port, a.port, a.port]).replace(', username = "ops", password = "pw"', '');
    const { cluster } = await open({ cluster: 'prod' }, withoutLogin, tools);
    expect(await cluster.version()).toEqual({ rabbitmq: '4.0.5', erlang: '27.3.4.1' });
    const target = await cluster.target();
    expect(await target.version()).toEqual({ rabbitmq: '4.0.5', erlang: '27.3.4.1' });
  });

  it('does not come from the node tool if an explicit login is refused, or with --api-only', async () => {
    const facts: BrokerFacts = { name: 'a@lap', status: 401 };
    const a = await startBroker(facts);
    const file = three([a.port, a.port, a.port]);
    const { cluster, ran } = await open({ cluster: 'prod' }, file, tools);
    await expect(cluster.version()).rejects.toMatchObject({ exitCode: 77 });
    const dead = await deadPort();
    const bound = await open({ cluster: 'prod', 'api-only': true }, three([dead, dead, dead]), tools);
    await expect(bound.cluster.version()).rejects.toThrow('no node of prod answers');
    expect([ran, bound.ran]).toEqual([[], []]);
    delete facts.status;
    expect(await cluster.version()).toMatchObject({ rabbitmq: '3.10.8' });
  });

  it('is the node’s own with -n', async () => {
    const other = await startBroker({ name: 'b@lap' });
    const file = three([await deadPort(), other.port, other.port]);
    const { cluster } = await open({ cluster: 'prod', node: 'a@lap' }, file, tools);
    expect(await cluster.version()).toMatchObject({ rabbitmq: '4.0.5' });
    expect(other.requests).toEqual([]);
  });
});

describe('the answering node', () => {
  it('is the target until a node has answered', async () => {
    const b = await startBroker({ name: 'b@lap' });
    const { cluster } = await open({ cluster: 'prod' }, three([await deadPort(), b.port, b.port]));
    expect((await cluster.answering()).name).toBe('a@lap');
    await cluster.api.request('GET', path`whoami`);
    expect(await cluster.answering()).toBe(cluster.nodes[1]);
    expect((await cluster.target()).name).toBe('a@lap');
  });

  it('is the node of -n', async () => {
    const b = await startBroker({ name: 'b@lap' });
    const { cluster } = await open({ cluster: 'prod', node: 'b@lap' }, three([b.port, b.port, b.port]));
    await cluster.api.request('GET', path`whoami`);
    expect((await cluster.answering()).name).toBe('b@lap');
  });

  it('has a name even if only an address is configured', async () => {
    const broker = await startBroker({ name: 'bunny@burrow' });
    const { cluster } = await open({ url: broker.url });
    await cluster.api.request('GET', path`whoami`);
    expect((await cluster.answering()).name).toBe('bunny@burrow');
  });
});
