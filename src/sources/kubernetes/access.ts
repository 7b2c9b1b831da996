// Finds the API server and its credentials: from the pod's service account, a kubeconfig or a plain URL.

import { access, readFile } from 'node:fs/promises';
import { DisgoverError, quote, quoteThrown } from '../../base/errors.js';
import type { AgentSettings } from '../http/agent.js';
import type { HttpOptions } from '../http/request.js';
import type { ResolvedKubernetesOptions } from './options.js';

export interface Access extends AgentSettings {
  readonly server: URL;
  /** Called for each request, because tokens rotate. The result has an `agent` if a proxy is needed. */
  credentials(): Promise<HttpOptions>;
}

/** Kubernetes mounts the service account here by default. */
const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';

/** The part of `@kubernetes/client-node` 1.x and 2.x that is used. The package is optional, and so are its types. */
interface KubeConfig {
  readonly clusters: readonly Cluster[];
  readonly contexts: readonly { readonly user?: string }[];
  readonly users: readonly unknown[];
  readonly currentContext: string;
  loadFromDefault(): void;
  loadFromFile(path: string): void;
  loadFromOptions(options: Pick<KubeConfig, 'clusters' | 'contexts' | 'users' | 'currentContext'>): void;
  setCurrentContext(name: string): void;
  getContextObject(name: string): unknown;
  getCurrentCluster(): Cluster | null;
  applyToHTTPSOptions(options: HttpOptions): Promise<void>;
}

interface Cluster {
  readonly server: string;
  readonly skipTLSVerify?: boolean;
  readonly proxyUrl?: string | null;
}

/** The user of a context that names none. */
const ANONYMOUS = { name: 'disgover: anonymous' };
/** The longest path or output of a credential plugin that an error quotes. */
const MAX_CHARACTERS = 300;

/** @throws DisgoverError `ERR_K8S_NOT_IN_CLUSTER`, `ERR_PACKAGE_MISSING`, `ERR_BAD_SOURCE`. */
export async function accessTo(
  options: ResolvedKubernetesOptions,
  env = process.env,
  folder = SERVICE_ACCOUNT,
): Promise<Access> {
  const { server, kubeconfig, context } = options;
  if (server !== undefined)
    return { server: new URL(server), hasCredentials: false, credentials: async () => ({}) };
  if (kubeconfig !== undefined) return ofKubeconfig(kubeconfig, context);
  return ofServiceAccount(env, folder);
}

async function ofServiceAccount(env: NodeJS.ProcessEnv, folder: string): Promise<Access> {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = '443' } = env;
  if (host === undefined || host === '')
    throw notInCluster('KUBERNETES_SERVICE_HOST is not set: outside a cluster give ?kubeconfig= or ?server=');
  const server = new URL(`https://${host.includes(':') ? `[${host}]` : host}:${port}`);
  const credentials = async () => {
    try {
      const [token, ca] = await Promise.all(
        ['token', 'ca.crt'].map((name) => readFile(`${folder}/${name}`, 'utf8')),
      );
      return { headers: { authorization: `Bearer ${token?.trim()}` }, ca: ca ?? '' };
    } catch (cause) {
      const { code = 'unknown' } = cause as NodeJS.ErrnoException;
      throw notInCluster(
        `no service account token in ${folder} (${code}): see automountServiceAccountToken of the pod`,
        cause,
      );
    }
  };
  // The API server is on the cluster's own network, which an outbound proxy cannot reach.
  return { server, hasCredentials: true, isNear: true, credentials };
}

async function ofKubeconfig(path: string, context: string | undefined): Promise<Access> {
  const where = path === '' ? 'the kubeconfig' : `the kubeconfig ${quote(path, MAX_CHARACTERS)}`;
  let config: KubeConfig;
  try {
    // Check the file first: the package takes seconds to load.
    if (path !== '') await access(path);
    config = await newKubeConfig();
    if (path === '') config.loadFromDefault();
    else config.loadFromFile(path);
  } catch (cause) {
    if (cause instanceof DisgoverError) throw cause;
    throw new DisgoverError('BAD_SOURCE', `${where} cannot be read: ${quoteThrown(cause)}`, { cause });
  }
  if (context !== undefined) {
    if (!config.getContextObject(context))
      throw new DisgoverError('BAD_SOURCE', `${where} has no context ${quote(context)}`);
    config.setCurrentContext(context);
  }
  readAsKubectl(config);
  const { server, proxyUrl } = config.getCurrentCluster() ?? {};
  if (server === undefined || !URL.canParse(server))
    throw new DisgoverError('BAD_SOURCE', `${where} names no cluster in its current context`);
  return {
    server: new URL(server),
    hasCredentials: true,
    credentials: async () => {
      const options: HttpOptions = {};
      try {
        await config.applyToHTTPSOptions(options);
      } catch (cause) {
        const said = quote(String(cause instanceof Error ? cause.message : cause).trim(), MAX_CHARACTERS);
        throw new DisgoverError('SOURCE_DENIED', `${where} gives no credentials: ${said}`, { cause });
      }
      // The package creates an agent, and so a connection, per request. Only a proxy needs that agent.
      if (!proxyUrl) delete options.agent;
      return options;
    },
  };
}

/**
 * Works around two differences from kubectl. The package refuses `http://` unless `skipTLSVerify` is set, and
 * it drops the cluster's CA in a context without a user.
 */
function readAsKubectl(config: KubeConfig): void {
  const clusters = config.clusters.map((cluster) =>
    cluster.server.startsWith('http:') ? { ...cluster, skipTLSVerify: true } : cluster,
  );
  const contexts = config.contexts.map((context) => ({ ...context, user: context.user ?? ANONYMOUS.name }));
  const users = [...config.users, ANONYMOUS];
  config.loadFromOptions({ clusters, contexts, users, currentContext: config.currentContext });
}

async function newKubeConfig(): Promise<KubeConfig> {
  const name = '@kubernetes/client-node';
  try {
    const { KubeConfig } = (await import(name)) as { readonly KubeConfig: new () => KubeConfig };
    return new KubeConfig();
  } catch (cause) {
    throw new DisgoverError(
      'PACKAGE_MISSING',
      `a kubeconfig is read by another package: npm install ${name}@1`,
      { cause },
    );
  }
}

function notInCluster(why: string, cause?: unknown): DisgoverError {
  return new DisgoverError('K8S_NOT_IN_CLUSTER', why, { cause });
}
