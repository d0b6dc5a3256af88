import { expect, it, onTestFinished } from 'vitest';
import { path } from '../../src/api/management-api.ts';
import { TokenServer } from '../../src/config/oauth-server.ts';
import { deviceLogin } from '../../src/config/oauth-token.ts';
import type { ProcessContext } from '../../src/config/settings.ts';
import { open, startBroker, three } from '../cluster/opened.ts';
import { authorizationServer, given, refusing } from './authorization-server.ts';

const surroundings: ProcessContext = { env: {}, warn: () => {}, askSecret: async () => 'nothing is asked here' };
const device = [200, { device_code: 'd', user_code: 'WDJB-MJHT', verification_uri: 'https://sso', interval: 0.05 }];

async function served(answers: Parameters<typeof authorizationServer>[0]) {
  const server = await authorizationServer(answers);
  onTestFinished(() => server.close());
  return server;
}

const clientOf = (url: string) =>
  new TokenServer(
    {
      ...{ flow: 'device_code', clientAuth: 'basic', clientId: 'tests', scopes: [] },
      ...{ tokenUrl: `${url}/token`, deviceUrl: `${url}/device` },
    },
    'c.toml:3',
    surroundings,
  );

it('polls more slowly when the server asks for it', async () => {
  const answers = [refusing('slow_down'), given('t')];
  const { url } = await served({ '/device': [device as never], '/token': answers });
  const began = performance.now();
  expect((await deviceLogin(clientOf(url), surroundings)).accessToken).toBe('t');
  // The interval grows by five seconds (RFC 8628, 3.5).
  expect(performance.now() - began).toBeGreaterThan(5000);
});

it('continues if the server is briefly unreachable', async () => {
  const server = await served({
    '/device': [device as never],
    '/token': [refusing('authorization_pending'), given('t')],
  });
  const asked = clientOf(server.url);
  let failures = 0;
  const grant = asked.grant.bind(asked);
  asked.grant = async (form) => {
    failures += 1;
    // Its previous port is closed, so the connection is really refused.
    return failures === 2 ? clientOf('http://127.0.0.1:1').grant(form) : grant(form);
  };
  expect((await deviceLogin(asked, surroundings)).accessToken).toBe('t');
  expect(failures).toBe(3);
});

it('uses the same token for the next node without a second login', async () => {
  const sso = await served({ '/device': [device as never], '/token': [given('t0ken')] });
  const nodes = await Promise.all(['b@lap', 'c@lap'].map((name) => startBroker({ name })));
  const oauth = `oauth = { token_url = "${sso.url}/token", device_url = "${sso.url}/device", client_id = "tests" }`;
  const file = three([1, ...nodes.map(({ port }) => port)]).replace('username = "ops", password = "pw"', oauth);
  const { cluster, messages } = await open({ cluster: 'prod' }, file, {}, undefined, async () => 'not asked');
  expect(await cluster.api.request('GET', path`whoami`)).toMatchObject({ from: 'b@lap' });
  await nodes[0]?.close();
  expect(await cluster.api.request('GET', path`whoami`)).toMatchObject({ from: 'c@lap' });
  expect(sso.asked.map((one) => one.path)).toEqual(['/device', '/token']);
  expect(messages.filter((line) => line.startsWith('To log in'))).toHaveLength(1);
});
