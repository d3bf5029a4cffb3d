/** Returns the address of the Karapace to compare with. Ends the process if there is none. */
export function karapaceUrl(): string {
  const url = process.env['KARAPACE_URL'] ?? '';
  if (/^https?:\/\/./.test(url)) return url.replace(/\/+$/, '');
  console.error('Set KARAPACE_URL to the address of a running Karapace without schemas, such as http://localhost:8081.');
  return process.exit(2);
}
