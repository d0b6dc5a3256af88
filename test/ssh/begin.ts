import type ssh2 from 'ssh2';

/** Writes the start marks of a command line, including those for a container. For servers that run nothing. */
export function begin(channel: ssh2.ServerChannel, line: string): ssh2.ServerChannel {
  for (const [mark] of line.matchAll(/rabbitctl-mark-\w+/g)) {
    channel.write(`${mark} 1 2\n`);
    channel.stderr.write(`${mark} 1 2\n`);
  }
  return channel;
}
