// What an agent tells its operator.

/** Something that works now, and will fail later or has not taken effect. */
export interface AgentWarning {
  /** `reload`, `services`, `certificate`, `disk` or `name`. Later releases may add kinds. */
  readonly kind: string;
  readonly message: string;
}

/** The result of a reload that has worked. */
export interface Reloaded {
  /** The changed keys that take effect only at the next start. */
  readonly needsRestart: readonly string[];
  /** Advice about the configuration. */
  readonly notes: readonly string[];
}
