/** How many of the nodes that are to hold a contact have heard of it: enough of them, clearly too few, or none. */
export type AckLevel = 'enough' | 'few' | 'none';
