/** True if two compared outputs are the same JSON, except that the tool has joined some lists into strings. */
export function differsByJoinedLists(tool: string, ours: string): boolean {
  const [theirs, own] = [jsonOf(tool), jsonOf(ours)];
  return tool !== ours && theirs !== undefined && isSameOrJoined(theirs, own);
}

/** True if two compared outputs are the same CSV, except that the tool has `"ab"` for our `"[a, b]"`. */
export const differsByJoinedCells = (tool: string, ours: string): boolean =>
  tool !== ours && tool === ours.replace(/,"\[(.*)\]"$/gm, (_, items: string) => `,"${items.replaceAll(', ', '')}"`);

function isSameOrJoined(tool: unknown, ours: unknown): boolean {
  // The comparison may have sorted our list, so the order of the characters is unknown.
  if (typeof tool === 'string' && Array.isArray(ours)) return sorted(tool) === sorted(joined(ours));
  if (!isObject(tool) || !isObject(ours)) return tool === ours;
  const keys = Object.keys(tool);
  return String(keys) === String(Object.keys(ours)) && keys.every((key) => isSameOrJoined(tool[key], ours[key]));
}

/** The tool takes a number in a list for a character. */
function joined(item: unknown): string {
  if (Array.isArray(item)) return item.map(joined).join('');
  return typeof item === 'number' ? String.fromCharCode(item) : String(item);
}

const sorted = (text: string): string => [...text].sort().join('');

const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;

function jsonOf(printed: string): unknown {
  try {
    return JSON.parse(printed.replace(/^exit 0\n/, ''));
  } catch {
    return undefined;
  }
}
