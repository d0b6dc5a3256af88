/**
 * Parses the JSON in a node tool's output; undefined if there is none. 3.x may print log and warning lines before it,
 * and lists have one element per line.
 */
export function parseToolJson(stdout: string): unknown {
  for (let start = 0; start >= 0 && start < stdout.length; start = nextLine(stdout, start)) {
    if (!/^\s*[[{"\dtfn-]/.test(stdout.slice(start, start + 20))) continue;
    try {
      return JSON.parse(stdout.slice(start)) as unknown;
    } catch {
      // a line of the log that looks like JSON, such as "[warning] …"
    }
  }
  return undefined;
}

function nextLine(text: string, from: number): number {
  const end = text.indexOf('\n', from);
  return end < 0 ? text.length : end + 1;
}
