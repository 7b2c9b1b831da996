// One chat room. A file stands in for the database that all hosts would share.

import { createHash } from 'node:crypto';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { WebSocket } from 'ws';

const folder = process.env.CHAT_FOLDER ?? join(tmpdir(), 'disgover-chat');
const KEPT_MESSAGES = 100;

export async function openRoom(name: string) {
  await mkdir(folder, { recursive: true });
  const file = join(folder, createHash('sha256').update(name).digest('hex'));
  const saved = await readFile(file, 'utf8').catch((error) =>
    error.code === 'ENOENT' ? '[]' : Promise.reject(error),
  );
  let messages: string[] = JSON.parse(saved);
  const members = new Set<WebSocket>();

  return {
    /** Resolves after the member's last message. The room does not stop before that. */
    join(member: WebSocket): Promise<unknown> {
      members.add(member);
      member.send(JSON.stringify({ process: process.pid, messages }));
      member.on('close', () => members.delete(member)).on('error', () => member.terminate());
      member.on('message', (text) => {
        messages = [...messages, String(text)].slice(-KEPT_MESSAGES);
        for (const other of members) other.send(JSON.stringify({ messages: [String(text)] }));
      });
      return new Promise((resolve) => member.once('close', resolve));
    },

    async save(): Promise<void> {
      await writeFile(`${file}.new`, JSON.stringify(messages));
      await rename(`${file}.new`, file);
    },
  };
}
