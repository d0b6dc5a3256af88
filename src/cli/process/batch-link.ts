// On Windows a link of `install-links` is a batch file: a symbolic link needs a privilege, and cmd.exe would not run it.
import { DataError } from '../../errors.ts';
import { calledAs } from './program.ts';

/** Returns a batch file that runs `launcher` as `tool`. Throws DataError for a path that a batch file cannot hold. */
export function batchLink(launcher: readonly string[], tool: string, profile = process.env.USERPROFILE): string {
  const words = launcher.map((path) => {
    const isOwn = profile !== undefined && path.toLowerCase().startsWith(`${profile.toLowerCase()}\\`);
    const rest = isOwn ? path.slice(profile.length) : path;
    // cmd.exe reads the file in the code page that its console has at that time.
    if (/[^ -~]/.test(rest))
      throw new DataError(`a batch file cannot start ${path}: it is not ASCII`, { hint: 'Move it to another folder.' });
    return `"${isOwn ? '%USERPROFILE%' : ''}${rest.replaceAll('%', '%%')}"`;
  });
  return `${heading}@${words.join(' ')} ${calledAs}${tool} %*\r\n`;
}

export const isBatchLink = (text: string): boolean => text.startsWith(heading);

const heading = '@rem Made by rabbitctl install-links.\r\n';
