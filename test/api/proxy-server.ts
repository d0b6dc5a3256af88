import { createServer, request as httpRequest } from 'node:http';
import { connect } from 'node:net';

/** A proxy like squid. It resolves `mq1.internal` to this machine and keeps the requested port. */
export async function proxy(login?: string) {
  const seen: string[] = [];
  const right = (given: string | undefined) =>
    login === undefined || given === `Basic ${Buffer.from(login).toString('base64')}`;
  const server = createServer((asked, response) => {
    seen.push(`${asked.method} ${asked.url}`);
    if (!right(asked.headers['proxy-authorization'])) return void response.writeHead(407).end('who?');
    const url = new URL(asked.url ?? '');
    const onward = { host: '127.0.0.1', port: url.port, path: url.pathname + url.search, method: asked.method ?? '' };
    asked.pipe(
      httpRequest({ ...onward, headers: asked.headers }, (answer) => {
        response.writeHead(answer.statusCode ?? 0, answer.headers);
        answer.pipe(response);
      }),
    );
  });
  server.on('connect', (asked, line, head) => {
    seen.push(`CONNECT ${asked.url}`);
    if (!right(asked.headers['proxy-authorization'])) return line.end('HTTP/1.1 407 who?\r\n\r\n');
    const onward = connect(Number(asked.url?.split(':').at(-1)), '127.0.0.1', () => {
      line.write('HTTP/1.1 200 Connection established\r\nVia: test\r\n\r\n');
      onward.write(head);
      line.pipe(onward).pipe(line);
    });
    onward.on('error', () => line.end('HTTP/1.1 503 no\r\n\r\n'));
    line.on('error', () => onward.destroy());
    line.on('close', () => onward.destroy());
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : undefined;
  const url = `http://${login === undefined ? '' : `${encodeURIComponent(login).replace('%3A', ':')}@`}127.0.0.1:${port}`;
  return { url, seen, stop: () => server.close() };
}
