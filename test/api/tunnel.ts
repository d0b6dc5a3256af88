import { connect } from 'node:net';
import { Duplex } from 'node:stream';

/** A fake tunnel that counts its streams. Like SSH channels, they are Duplexes without socket methods. */
export class Tunnel {
  readonly opened: string[] = [];
  readonly streams: Duplex[] = [];
  sent = 0;
  received = 0;

  readonly port: number;

  constructor(port: number) {
    this.port = port;
  }

  readonly connect = async (host: string, port: number): Promise<Duplex> => {
    this.opened.push(`${host}:${port}`);
    const far = connect(this.port, '127.0.0.1');
    await new Promise((resolve, reject) => far.once('connect', resolve).once('error', reject));
    const near = new Duplex({
      read: () => far.resume(),
      write: (chunk: Buffer, _encoding, done) => {
        this.sent += chunk.length;
        far.write(chunk, done);
      },
      final: (done) => {
        far.end();
        done();
      },
      destroy: (error, done) => {
        far.destroy();
        done(error);
      },
    });
    far.on('data', (chunk: Buffer) => {
      this.received += chunk.length;
      if (!near.push(chunk)) far.pause();
    });
    far.on('end', () => near.push(null));
    far.on('error', (error) => near.destroy(error));
    far.on('close', () => near.destroy());
    this.streams.push(near);
    return near;
  };
}
