/** The names of the entities that an agent lists. */
export async function namesAt({ http }: { readonly http: string }): Promise<string[]> {
  const answer = await fetch(`${http}/v1/contacts?limit=1000`);
  return ((await answer.json()) as { contacts: { name: string }[] }).contacts.map(({ name }) => name);
}
