const start = "Asking the node's own ";

/** The note that says why a node tool answers instead of HTTP. */
export const toolNotice = (tool: string | undefined, reason: string): string => `${start}${tool}: ${reason}`;

export const isToolNotice = (line: string): boolean => line.startsWith(start);
