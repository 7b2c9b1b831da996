export const loadCipher: typeof import('./load.js').loadCipher = async () =>
  (await import('./load.js')).loadCipher();
