// The classic grow-only set. It converges only if no key of `data` gets two different values.

export const arbiter = (incumbent, candidate) =>
  incumbent ? { ...incumbent, data: { ...incumbent.data, ...candidate.data } } : candidate;
