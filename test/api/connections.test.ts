import { describe, expect, test } from 'vitest';
import { closeClientConnection } from '../../src/api/connections.ts';
import { ApiRefused } from '../../src/api/errors.ts';
import { addMember } from '../../src/api/queues.ts';
import { api, failure, json, serve } from './servers.ts';

describe('over HTTP', () => {
  test('sends the reason for closing a connection', async () => {
    const received: string[] = [];
    const { port } = await serve((request, response) => {
      received.push(`${request.url} ${request.headers['x-reason']}`);
      response.writeHead(204).end();
    });
    const management = api({ url: `http://127.0.0.1:${port}` });
    await closeClientConnection(management, '[::1]:1 -> [::1]:5672', 'go "away"');
    expect(received).toEqual([
      '/api/connections/%5B%3A%3A1%5D%3A1%20-%3E%20%5B%3A%3A1%5D%3A5672?disable_stats=true go "away"',
    ]);
  });

  test('a 503 about a quorum queue is a refusal, for that request alone', async () => {
    const { port } = await serve((_, response) => {
      json(response, { error: 'service_unavailable', reason: 'node_not_running' }, 503);
    });
    const management = api({ url: `http://127.0.0.1:${port}` });
    const error = await failure(addMember(management, { vhost: 'shop', queue: 'q' }, 'rabbit@mq2'));
    expect(error).toBeInstanceOf(ApiRefused);
    expect(error.message).toBe('node_not_running');
  });
});
