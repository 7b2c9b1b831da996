/**
 * The signals that are meant for a job. `disgover claim` forwards them. Its guard ignores them, because a process manager
 * may signal every process of a service. A name that the system lacks has no effect.
 */
export const JOB_SIGNALS = [
  'SIGINT',
  'SIGTERM',
  'SIGHUP',
  'SIGQUIT',
  'SIGUSR1',
  'SIGUSR2',
  'SIGWINCH',
  'SIGALRM',
  'SIGVTALRM',
  'SIGIO',
  'SIGPWR',
] as const;
