import { isUtf8 } from 'node:buffer';
import { DumpFile } from '../amqp/dump-file.ts';
import { Follow, type FollowContext, type FollowRequest } from '../amqp/follow.ts';
import type { Message } from '../amqp/message.ts';
import { formatLine } from '../amqp/message-line.ts';
import { painter, type StreamColours } from '../format/colours.ts';
import { textWidth } from '../format/prose.ts';
import { clockTime } from '../format/time-text.ts';
import { messageBlocks, usualBytes } from './message-text.ts';

type Request = Omit<FollowRequest, 'format' | 'maxUnwritten'> & { readonly file: string | undefined };
type Context = FollowContext & { readonly onTerminal: boolean; readonly colour: StreamColours };

/** Yields the stdout of `dump-messages --follow`. Throws like `Follow.run`, and FileError. */
export async function* liveExchange(request: Request, context: Context): AsyncGenerator<Uint8Array, void> {
  const layout = { width: textWidth(context.onTerminal ? 80 : 0), paint: painter(context.colour.stdout) };
  const block = (message: Message, position: number) => {
    const heading = () => `Message ${position} at ${clockTime(new Date().toISOString())}`;
    return `${messageBlocks([asFetched(message)], true, layout, heading).join('')}\n`;
  };
  // A terminal that is far behind would show the past.
  const output =
    request.file === undefined && layout.width > 0
      ? { format: block, maxUnwritten: 2 ** 20 }
      : { format: (message: Message) => formatLine(message, { vhost: request.vhost }), maxUnwritten: 32 * 2 ** 20 };
  const chunks = new Follow({ ...request, ...output }, context).run();
  if (request.file === undefined) return yield* chunks;
  const file = await DumpFile.create(request.file);
  try {
    for await (const chunk of chunks) await file.write(chunk);
  } finally {
    await file.close({ keepsEmpty: false });
  }
}

function asFetched({ exchange, routingKey, properties, body }: Message) {
  const start = body.subarray(0, usualBytes);
  const isText = isUtf8(start);
  return {
    exchange,
    routing_key: routingKey,
    properties,
    payload: start.toString(isText ? 'utf8' : 'base64'),
    payload_encoding: isText ? 'string' : 'base64',
    payload_bytes: body.length,
  };
}
