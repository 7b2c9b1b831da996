// Decisions of operators about single nodes. Any controller accepts them and passes them to the leader
// through the store. The leader writes them to the log.

import { DisgoverError } from '../base/errors.js';
import { parseContactId } from '../base/id/contact-id.js';
import type { ControlLog } from './log/control-log.js';
import type { Verdict } from './log/replica.js';
import { isApproved, memberOf } from './log/state.js';

export interface VerdictsParts {
  readonly log: ControlLog;
  /** The roles of a guest that has asked this controller. */
  readonly rolesOf: (node: string) => readonly string[];
}

const first = <Key, Value>(map: ReadonlyMap<Key, Value>): [Key, Value] | undefined =>
  map.entries().next().value;

export class Verdicts {
  readonly #parts: VerdictsParts;
  #isWriting = false;

  constructor(parts: VerdictsParts) {
    this.#parts = parts;
  }

  /** Resolves to the member number. */
  async approve(node: string): Promise<number> {
    const { log, rolesOf } = this.#parts;
    await this.#give({ type: 'approve', node: parseContactId(node), roles: rolesOf(node) });
    return memberOf(log.decided, node)?.number as number;
  }

  deny(node: string): Promise<void> {
    return this.#give({ type: 'deny', node: parseContactId(node), roles: [] });
  }

  async remove(node: string): Promise<void> {
    const { log } = this.#parts;
    const id = parseContactId(node);
    if (memberOf(log.decided, id) === undefined && !log.decided.approved.has(id))
      throw new DisgoverError('MEMBER_NOT_FOUND', `${node} is not a member`);
    await this.deny(node);
  }

  /** At the leader, writes the decisions that other controllers have accepted to the log. Never rejects. */
  async review(): Promise<void> {
    const { log } = this.#parts;
    if (this.#isWriting || !log.isLeader) return;
    this.#isWriting = true;
    try {
      for (let next = first(log.verdicts); next !== undefined; next = first(log.verdicts)) {
        const [key, verdict] = next;
        // The denied node may have become the leader meanwhile.
        if (!this.#isOfLeader(verdict)) await this.#write(verdict);
        await log.withdraw(verdict);
        await log.until(() => log.verdicts.get(key) !== verdict);
      }
    } catch {
      // The decision stays in the store. The next change of the log or the next leader handles it.
    }
    this.#isWriting = false;
  }

  async #give(verdict: Verdict): Promise<void> {
    const { log } = this.#parts;
    if (this.#isOfLeader(verdict))
      throw new DisgoverError(
        'BAD_OPTION',
        `${verdict.node} leads the control plane: first stop it, so that another controller does`,
      );
    // The local copy may lag behind an opposite decision, or behind a restore.
    await log.entries(log.decided.last);
    if (log.isLeader) return this.#write(verdict);
    if (this.#isDone(verdict)) return;
    await log.propose(verdict);
    if (await log.until(() => this.#isDone(verdict))) return;
    // A leader of an earlier release admits the node without recording the approval.
    if (verdict.type === 'approve' && memberOf(log.decided, verdict.node) !== undefined) return;
    await log.withdraw(verdict);
    throw new DisgoverError('CONTROL_UNAVAILABLE', 'no controller leads that could decide it');
  }

  /** Whether the decision would deny the leader, which may be the only controller that could readmit it. */
  #isOfLeader({ type, node }: Verdict): boolean {
    return type === 'deny' && node === this.#parts.log.leader?.node;
  }

  #isDone({ type, node }: Verdict): boolean {
    const { decided } = this.#parts.log;
    const isMember = memberOf(decided, node) !== undefined;
    return type === 'approve' ? isApproved(decided, node) && isMember : decided.denied.has(node) && !isMember;
  }

  async #write({ type, node, roles }: Verdict): Promise<void> {
    const { log } = this.#parts;
    if (type === 'approve') {
      await log.append((state) => {
        if (memberOf(state, node) === undefined) return { type: 'join', node, roles, approved: true };
        return isApproved(state, node) ? undefined : { type: 'approve', node };
      });
      return;
    }
    await log.append(({ denied }) => (denied.has(node) ? undefined : { type: 'deny', node }));
    await log.append((state) => {
      const member = memberOf(state, node);
      return member && { type: 'remove', member: member.number };
    });
  }
}
