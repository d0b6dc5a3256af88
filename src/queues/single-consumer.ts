import type { Queue } from '../api/queues.ts';

type Declared = Pick<Queue, 'type' | 'arguments'>;

export const hasSingleConsumer = (queue: Declared): boolean => queue.arguments?.['x-single-active-consumer'] === true;

/** A quorum queue with a single active consumer refuses every fetch, even while it is empty. */
export const refusesFetch = (queue: Declared): boolean => queue.type === 'quorum' && hasSingleConsumer(queue);
