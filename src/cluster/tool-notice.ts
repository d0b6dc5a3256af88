const start = "Asking the node's own ";

/** The note that says why a node tool answers instead of HTTP. */
export const toolNotice = (tool: string | undefined, reason: string): string => `${start}${tool}: ${reason}`;

/** Replaces `toolNotice` if the node has answered without its tool. */
export const directNotice = (reason: string): string => toolNotice('Erlang VM', reason);

const cookieStart = 'Using the node tool of this machine through the Erlang cookie: ';

/** The note that says why the tool does not run on the node's machine. */
export const cookieNotice = (reason: string): string => cookieStart + reason;

export const isToolNotice = (line: string): boolean => line.startsWith(start) || line.startsWith(cookieStart);
