/** Finds the entry point of a thread, which is TypeScript if Node.js runs the sources. */

/** Returns the URL of the module `name`, without an extension, in the folder of `callerUrl`. */
export function locateModule(name: string, callerUrl: string): string {
  const folder = callerUrl.slice(0, callerUrl.lastIndexOf('/'));
  return `${folder}/${name}.${callerUrl.endsWith('.ts') ? 'ts' : 'js'}`;
}
