/** Hands a file to the browser's downloads. */

/** `type` must not be one that browsers render as a page. */
export function save(name: string, type: string, ...content: (string | Uint8Array<ArrayBuffer> | Blob)[]): void {
  const address = URL.createObjectURL(new Blob(content, { type }));
  const link = document.createElement('a');
  link.href = address;
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(address), 10_000);
}
