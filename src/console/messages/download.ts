/** Hands a file to the browser's downloads. */

/**
 * Saves `content` as a file. The MIME type `type` must not be one that browsers render as a page,
 * such as `text/html`.
 */
export function downloadFile(
  name: string,
  type: string,
  ...content: (string | Uint8Array<ArrayBuffer> | Blob)[]
): void {
  const objectUrl = URL.createObjectURL(new Blob(content, { type }));

  const link = document.createElement('a');
  link.href = objectUrl;
  link.download = name;
  link.click();

  setTimeout(() => URL.revokeObjectURL(objectUrl), 10_000);
}
