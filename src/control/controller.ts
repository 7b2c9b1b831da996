// A controller: publishes the decisions in the log to all members, and decides about admissions while it leads.

import { warn } from '#platform';
import type { Authority, AuthorityHost, JoinRequest, Standing } from '../cluster/control/authority.js';
import { asDisgoverError, DisgoverError, quote } from '../errors.js';
import { checkOptionNames } from '../option-names.js';
import { Alarms } from '../runtime/alarms.js';
import type { ControlBackend } from './backends/backend.js';
import { rowsAfter, rowsOf } from './decided-rows.js';
import { ControlLog } from './log/control-log.js';
import type { LogEntry } from './log/entry.js';
import { memberOf } from './log/state.js';
import { Arranger } from './orders/arranger.js';
import { checkSizes, defaultSizes, type OrderSizes } from './orders/order-sizes.js';
import { checkPermissions, forbiddenRole, type Permissions } from './permissions.js';
import { Verdicts } from './verdicts.js';

/** The entries before the first leader admits itself: the cluster, and the leader. */
const FOUNDING_ENTRIES = 2;

export interface ControllerOptions {
  /**
   * Decides whether to admit a node. Only the leading controller calls it. `'guest'`: not yet; the node asks again each second. By default every node is admitted.
   */
  readonly admit?: (request: JoinRequest) => boolean | 'guest' | Promise<boolean | 'guest'>;
  /**
   * Role → ids of the nodes that may have it. Other nodes with such a role are refused, or removed if they are members. Any node may have a role that is
   * not listed. Give all controllers the same permissions.
   */
  readonly permissions?: Permissions;
  /** Size and number of the replica groups. Give all controllers the same values. */
  readonly orders?: Partial<OrderSizes>;
  /**
   * Called for errors in the background. `ERR_NOT_CONTROLLER`: the cluster has a control plane in another store. This store is then not used, and the
   * node is an ordinary member. By default, errors are process warnings.
   */
  readonly onFault?: (fault: DisgoverError) => void;
}

/** The interface for operators. It works at every controller, whether or not it leads. */
export interface Controller extends Authority {
  /** The log of decisions. Undefined until the node has joined. */
  readonly log: ControlLog | undefined;
  readonly isLeader: boolean;
  /** Admits a node, whether or not it has asked yet. Resolves to its member number. @throws as `append` of the log, `ERR_BAD_ID`. */
  approve(node: string): Promise<number>;
  /** Excludes a node, member or not, until it is approved. @throws as `approve`. */
  deny(node: string): Promise<void>;
  /** Like `deny`, but only for members. @throws as `approve`, `ERR_MEMBER_NOT_FOUND`. */
  remove(node: string): Promise<void>;
  /** `entries` of the log, or `known` while the store cannot be reached. */
  entries(after?: number, most?: number): Promise<readonly LogEntry[]>;
}

/** How often the leader checks for ended and forbidden members. */
const LOOK_MS = 5_000;
/** Time until an ended member loses its membership. A member that has left may be restarting; a dead one may be cut off. */
const LEFT_MS = 10_000;
const DEAD_MS = 600_000;

/** Makes a controller for `joinCluster(node, { control: controller(store) })`. The store is closed with the node. */
export function controller(store: ControlBackend, options: ControllerOptions = {}): Controller {
  checkOptionNames('controller', options, ['admit', 'permissions', 'orders', 'onFault']);
  checkPermissions(options.permissions);
  checkSizes(options.orders);
  return new StoredController(store, options);
}

class StoredController implements Controller {
  readonly #store: ControlBackend;
  readonly #options: ControllerOptions;
  #host: AuthorityHost | undefined;
  #log: ControlLog | undefined;
  #alarms: Alarms | undefined;
  #arranger: Arranger | undefined;
  #verdicts: Verdicts | undefined;
  #reported: ControlLog['state'] | undefined;
  /** The cluster has a control plane in another store. */
  #isUnused = false;
  #lastForbidden = '';
  /** That the store cannot be reached, and there is no control plane yet. */
  #hasWarned = false;
  /** The last entry that was published to the members, and its epoch. */
  #told = { number: 0, epoch: 0 };
  // When each ended member was first seen as ended. Bounded by the members.
  readonly #goneSince = new Map<string, number>();

  constructor(store: ControlBackend, options: ControllerOptions) {
    this.#store = store;
    this.#options = options;
  }

  get log(): ControlLog | undefined {
    return this.#log;
  }

  async start(host: AuthorityHost): Promise<void> {
    this.#host = host;
    const { runtime, own, members } = host;
    const alarms = new Alarms(runtime);
    this.#alarms = alarms;
    const onFault = (fault: DisgoverError) => this.#tell(fault);
    const log = await ControlLog.open(this.#store, { node: own.node, runtime, onFault });
    this.#log = log;
    const sizes = { ...defaultSizes, ...this.#options.orders };
    this.#arranger = new Arranger({ alarms, log, members, sizes });
    const rolesOf = (node: string) => host.guests().find(({ id }) => id === node)?.roles ?? [];
    this.#verdicts = new Verdicts({ log, rolesOf });
    log.onChange(() => this.#onChange());
    this.#onChange();
    this.#look();
  }

  async isEmpty(): Promise<boolean> {
    // Reads the latest entries first, because the local copy may lag behind.
    const entries = await this.#log?.entries().catch(() => undefined);
    return entries?.length === 0 && this.#log?.cluster === '';
  }

  async found(): Promise<void> {
    if (this.#log?.cluster !== '') return;
    try {
      await this.#log.found();
    } catch (fault) {
      // It is tried again each second.
      if (!this.#hasWarned) this.#tell(unfounded(fault));
      this.#hasWarned = true;
      throw fault;
    }
  }

  async decide(request: JoinRequest): Promise<Standing | undefined> {
    if (!this.#log?.isLeader) return undefined;
    const isDenied = this.#log.decided.denied.has(request.node);
    if (isDenied || this.#isForbidden(request)) return { standing: 'refused' };
    try {
      const verdict = (await this.#options.admit?.(request)) ?? true;
      if (verdict === 'guest') return { standing: 'guest' };
      return verdict === true ? await this.#letIn(request) : { standing: 'refused' };
    } catch {
      // The node will ask again.
      return { standing: 'guest' };
    }
  }

  onMember(): void {
    this.#arranger?.look();
  }

  get isLeader(): boolean {
    return this.#log?.isLeader ?? false;
  }

  async approve(node: string): Promise<number> {
    return this.#opened().verdicts.approve(node);
  }

  async deny(node: string): Promise<void> {
    await this.#opened().verdicts.deny(node);
  }

  async remove(node: string): Promise<void> {
    await this.#opened().verdicts.remove(node);
  }

  async entries(after?: number, most?: number): Promise<readonly LogEntry[]> {
    const { log } = this.#opened();
    if (log.cluster === '') throw new DisgoverError('CONTROL_UNAVAILABLE', 'the log was not read yet');
    return log.state === 'normal' ? log.entries(after, most) : log.known(after, most);
  }

  #opened(): { readonly log: ControlLog; readonly verdicts: Verdicts } {
    if (this.#isUnused) throw unused();
    if (this.#log !== undefined && this.#verdicts !== undefined)
      return { log: this.#log, verdicts: this.#verdicts };
    throw new DisgoverError('CONTROL_UNAVAILABLE', 'the controller starts');
  }

  async close(): Promise<void> {
    this.#alarms?.clear();
    await this.#log?.close();
    await this.#store.close();
  }

  async #letIn({ node, roles }: JoinRequest): Promise<Standing> {
    const log = this.#log as ControlLog;
    const entry = await log.append((state) =>
      // An operator may have denied the node meanwhile.
      memberOf(state, node) === undefined && !state.denied.has(node)
        ? { type: 'join', node, roles }
        : undefined,
    );
    const member = entry?.number ?? memberOf(log.decided, node)?.number;
    return member === undefined ? { standing: 'guest' } : { standing: 'member', member };
  }

  #onChange(): void {
    const { decided, state } = this.#log as ControlLog;
    const { publish, report } = this.#host as AuthorityHost;
    if (decided.last === 0) return;
    if (state !== this.#reported) report(state);
    this.#reported = state;
    void this.#letInOwn().catch(() => {});
    // Members that heard of a control plane without members would take no further decision from its leader.
    if (decided.epoch === 1 && decided.last <= FOUNDING_ENTRIES && decided.members.size === 0) return;
    const isWhole = decided.epoch !== this.#told.epoch || decided.last < this.#told.number;
    if (isWhole) publish(rowsOf(decided, this.#log?.known(0, Number.POSITIVE_INFINITY) ?? []));
    else if (decided.last > this.#told.number)
      publish(
        rowsAfter(this.#told, decided, this.#log?.known(this.#told.number, Number.POSITIVE_INFINITY) ?? []),
      );
    this.#told = { number: decided.last, epoch: decided.epoch };
    this.#arranger?.look();
    void this.#verdicts?.look();
  }

  /** Admits this node if it leads without being a member. The first leader also admits all present nodes. */
  async #letInOwn(): Promise<void> {
    const { own, members } = this.#host as AuthorityHost;
    const log = this.#log as ControlLog;
    if (!log.isLeader || memberOf(log.decided, own.node) !== undefined) return;
    if (log.decided.denied.has(own.node)) return;
    const others = members().filter(
      ({ id, state }) => id !== own.node && (state === 'alive' || state === 'suspect'),
    );
    const isFirst = log.decided.members.size === 0;
    await this.#letIn(own);
    if (isFirst)
      for (const { id, roles } of others) await this.#letIn({ node: id as JoinRequest['node'], roles });
  }

  #look(): void {
    this.#alarms?.after(LOOK_MS, () => {
      this.#look();
      this.#arranger?.look();
      void this.#endGone().catch(() => {});
      void this.#endUnused().catch(() => {});
      void this.#endForbidden().catch(() => {});
    });
  }

  /** Removes members with a forbidden role. They may have restarted with another role, or have joined before the control plane began. */
  async #endForbidden(): Promise<void> {
    const log = this.#log as ControlLog;
    const { own, members } = this.#host as AuthorityHost;
    for (const { id, roles, state } of members()) {
      const member = memberOf(log.decided, id);
      if (!log.isLeader || member === undefined || id === own.node || state !== 'alive') continue;
      if (this.#isForbidden({ node: id, roles }))
        await log.append(({ members }) =>
          members.has(member.number) ? { type: 'remove', member: member.number } : undefined,
        );
    }
  }

  #isForbidden(request: JoinRequest): boolean {
    const { permissions } = this.#options;
    const role = permissions && forbiddenRole(permissions, request);
    if (role === undefined) return false;
    const message = `${request.node} takes the role ${quote(role)}, which the permissions do not let it`;
    // The node keeps asking. Reports it only once.
    if (message !== this.#lastForbidden) this.#tell(new DisgoverError('NOT_ADMITTED', message));
    this.#lastForbidden = message;
    return true;
  }

  /** Stops using this store if the cluster has a control plane in another one. */
  async #endUnused(): Promise<void> {
    const log = this.#log as ControlLog;
    const { cluster, report } = this.#host as AuthorityHost;
    if (cluster() === undefined || log.cluster !== '' || !(await this.isEmpty()) || this.#isUnused) return;
    this.#isUnused = true;
    this.#alarms?.clear();
    report(undefined);
    this.#tell(unused());
    await log.close();
  }

  #tell(fault: DisgoverError): void {
    const { onFault = ({ message, code }) => warn(message, code, undefined) } = this.#options;
    onFault(fault);
  }

  /** Ends the membership of members that have left or are dead for long. */
  async #endGone(): Promise<void> {
    const log = this.#log as ControlLog;
    const { members, runtime } = this.#host as AuthorityHost;
    const now = runtime.now();
    const states = new Map(members().map(({ id, state }) => [id as string, state]));
    for (const { node, number } of [...log.decided.members.values()]) {
      const state = states.get(node);
      if (state !== 'left' && state !== 'dead') {
        this.#goneSince.delete(node);
        continue;
      }
      const since = this.#goneSince.get(node) ?? now;
      this.#goneSince.set(node, since);
      if (!log.isLeader || now - since < (state === 'left' ? LEFT_MS : DEAD_MS)) continue;
      this.#goneSince.delete(node);
      await log.append(({ members }) =>
        members.has(number) ? { type: 'leave', member: number } : undefined,
      );
    }
  }
}

function unfounded(cause: unknown): DisgoverError {
  const { fault, message } = asDisgoverError(cause);
  const detail = message.slice(fault.length + 2);
  return new DisgoverError(fault, `no control plane yet, and every node may join: ${detail}`, { cause });
}

const unused = () =>
  new DisgoverError(
    'NOT_CONTROLLER',
    'the control plane of this cluster is in another store, so that of this node is not used: give all controllers one store; if the other one is lost, start this controller before all other members',
  );
