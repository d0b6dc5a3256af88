import { expect, it } from 'vitest';
import { surveyLeavingNode } from '../../../src/checks/survey/joining-and-leaving.ts';
import { Unavailable } from '../../../src/errors.ts';

const refuse = () => {
  throw new Unavailable('no queue listing');
};
const member = { node: { api: new Proxy({}, { get: refuse }) } };

it.each([
  ['the peers list it', { mq1: 'mq1 mq2 mq3', mq2: 'mq1 mq2 mq3' }, true],
  ['one peer still lists it', { mq1: 'mq1 mq2', mq2: 'mq1 mq2 mq3' }, true],
  ['the peers have forgotten it', { mq1: 'mq1 mq2', mq2: 'mq1 mq2' }, false],
  ['the only peer that answers has forgotten it', { mq1: 'mq1 mq2', mq2: undefined }, false],
  ['no peer answers', { mq1: undefined, mq2: undefined }, true],
  ['only a peer without data answers', { mq1: 'mq1', mq2: undefined }, true],
])('whether a leaving node counts as a member if %s', async (_, views, listed) => {
  const peers = Object.entries(views).map(([name, view]) => ({
    name,
    member,
    view: view?.split(' ').map((name) => ({ name })),
  }));
  const leaving = { name: 'mq3', service: { probe: async () => ({ service: 'inactive' }) } };
  expect(await surveyLeavingNode(leaving as never, peers as never)).toMatchObject({ listed });
});
