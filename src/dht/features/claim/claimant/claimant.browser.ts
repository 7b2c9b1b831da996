// Loads the parts of a claimant only when a page calls `claim`.

export const loadClaimant: typeof import('./claimant.js').loadClaimant = async () =>
  (await import('./claimant.js')).loadClaimant();
