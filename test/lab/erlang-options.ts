/**
 * Disables busy waiting in an Erlang VM that shares its processors. By default three 3.8.9 brokers use 1.5 cores for
 * busy waiting, and every node tool spends a third of its CPU time on it.
 */
export const calm = '+sbwt none +sbwtdcpu none +sbwtdio none';

/** One scheduler of each kind and small tables also make a node tool start faster, with the same behaviour. */
export const calmTool = `+S 1:1 +SDcpu 1:1 +SDio 1 +P 4096 +Q 4096 ${calm}`;
