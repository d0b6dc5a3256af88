/**
 * Identifies a queue, or another object of a virtual host, as `VHOST\0NAME`. Plans and baselines store these keys, and
 * programs on nodes build them too, so the form cannot change.
 */
export const objectKey = ({ vhost, name }: { readonly vhost?: unknown; readonly name?: unknown }): string =>
  `${vhost}\0${name}`;

/** The reverse of `objectKey`. */
export function parseObjectKey(key: string): { readonly vhost: string; readonly name: string } {
  const [vhost = '', ...name] = key.split('\0');
  return { vhost, name: name.join('\0') };
}

/** Programs on nodes print a key in base64. */
export const decodeObjectKey = (word: string) => parseObjectKey(Buffer.from(word, 'base64').toString());
