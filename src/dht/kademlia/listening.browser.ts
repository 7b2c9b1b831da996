// Loads Kademlia's parts of a listening node only when a page needs them.

export const addListeningParts: typeof import('./listening.js').addListeningParts = async (client) =>
  (await import('./listening.js')).addListeningParts(client);
