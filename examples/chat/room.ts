// One chat room. A file stands in for the database that all hosts would share.

import { createHash, randomUUID } from 'node:crypto';
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ActivateContext } from 'disgover/actors';
import type { WebSocket } from 'ws';

const folder = process.env.CHAT_FOLDER ?? join(tmpdir(), 'disgover-chat');
const KEPT_MESSAGES = 100;
/** The close code that asks a client to reconnect. */
const SERVICE_RESTART = 1012;

export async function openRoom(name: string, { stillOwns, stopping }: ActivateContext) {
  await mkdir(folder, { recursive: true });
  const file = join(folder, createHash('sha256').update(name).digest('hex'));
  const saved = await readFile(file, 'utf8').catch((error) =>
    error.code === 'ENOENT' ? '[]' : Promise.reject(error),
  );
  let messages: string[] = JSON.parse(saved);
  const members = new Set<WebSocket>();
  let lastSave = Promise.resolve();
  stopping.addEventListener('abort', () => {
    for (const member of members) member.close(SERVICE_RESTART);
  });

  /** A message is saved before anyone sees it, so none that was shown is lost in a crash. */
  async function add(text: string): Promise<void> {
    const next = [...messages, text].slice(-KEPT_MESSAGES);
    const draft = `${file}.${randomUUID()}`;
    await writeFile(draft, JSON.stringify(next));
    // The file may already belong to the room's next host. Only a database could also fence a delayed write.
    if (!stillOwns()) return rm(draft);
    await rename(draft, file);
    messages = next;
    for (const member of members) member.send(JSON.stringify({ messages: [text] }));
  }

  return {
    join(member: WebSocket): void {
      members.add(member);
      member.send(JSON.stringify({ process: process.pid, messages }));
      member.on('close', () => members.delete(member)).on('error', () => member.terminate());
      member.on('message', (text) => {
        lastSave = lastSave.then(() => add(String(text))).catch(console.error);
      });
    },
    saved: () => lastSave,
  };
}
