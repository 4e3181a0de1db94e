// Prints what each entry point of the TypeScript library has at run time, as a line of JSON.

const kinds = (object) => Object.fromEntries(Object.entries(object).map(([name, value]) => [name, typeof value]));

for (const entry of process.argv.slice(2)) {
  const library = await import(entry);
  // It makes no call, so it never connects.
  const client = library.createClient();
  console.log(JSON.stringify({ exports: kinds(library), client: kinds(client), each: kinds(client.each) }));
  client.close();
}
