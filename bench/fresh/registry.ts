/** A reader learns that a name has this value now, or none. It may learn the same again. */
export type OnValue = (name: string, value: string | undefined) => void;

/** A client of disgover, etcd or Consul. */
export interface Registry {
  /** Registers or updates a name, and keeps it alive as long as this process runs. */
  set(name: string, value: string): Promise<unknown>;
  delete(name: string): Promise<unknown>;
  /** Reports the values of names until the process ends. */
  read(onValue: OnValue): Promise<void>;
}

/** @throws Error unless the status is 2xx. */
export async function request(method: string, url: string, body?: object): Promise<Response> {
  const response = await fetch(url, { method, body: body ? JSON.stringify(body) : null });
  if (!response.ok) throw new Error(`${url}: ${response.status} ${await response.text()}`);
  return response;
}
