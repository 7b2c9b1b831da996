// Recognises a secret that Kubernetes, Docker Swarm or systemd has mounted for this process. Such a file needs no
// warning about its permissions: other users cannot reach the mount, and `chmod` would fail there. Node only.

import { readFile, realpath } from 'node:fs/promises';

/** The kubelet links each file of a volume into a directory such as `..2026_01_31_12_00_00.123456789`. */
const KUBELET_DIRECTORY = /\/\.\.\d{4}_[^/]+\//;
const MEMORY_FILE_SYSTEMS = ['tmpfs', 'ramfs'];

export async function isMountedSecret(path: string): Promise<boolean> {
  try {
    const file = await realpath(path);
    return (
      KUBELET_DIRECTORY.test(file) || isInReadOnlyMemory(file, await readFile('/proc/self/mounts', 'utf8'))
    );
  } catch {
    // Only Linux has that table.
    return false;
  }
}

/**
 * `mounts` has the format of fstab(5). Read-only alone is not enough: a sandboxed service sees all of `/etc` that way,
 * and other users can still read it.
 */
export function isInReadOnlyMemory(file: string, mounts: string): boolean {
  const [, , type = '', options = ''] =
    mounts
      .split('\n')
      .map((line) => line.split(' ').map(unescaped))
      .filter(([, point]) => point !== undefined && `${file}/`.startsWith(`${point}/`))
      // A later mount hides the earlier ones.
      .at(-1) ?? [];
  return MEMORY_FILE_SYSTEMS.includes(type) && options.split(',').includes('ro');
}

function unescaped(field: string): string {
  return field.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}
