// A mistake on the command line of the bench: told in one line, with exit code 2.

export class UsageError extends Error {}
