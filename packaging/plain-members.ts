/**
 * Turns the `#` members of the classes that handle each request into plain properties. V8 needs more instructions and memory
 * for `#` members, and the compiler has already checked that no other code uses them.
 */
import { readFileSync } from 'node:fs';
import type { Plugin } from 'esbuild';
import { parseSync, Visitor } from 'rolldown/utils';

const REQUEST_PATH_FILES =
  /build[\\/]src[\\/](?:(?:log|wire|server|partition|lab[\\/](?:harm|review))[\\/]|world[\\/]node-(?:clock|connection|outgoing))/;

export function withPlainMembers(path: string, code: string): string {
  const characters = code.split('');
  let needsPrivateMembers = false;

  // A plain member could replace one of the base class, and `#name in object` has no plain form.
  const checkClass = ({ superClass }: { readonly superClass: unknown }): void => {
    needsPrivateMembers ||= superClass !== null;
  };
  new Visitor({
    ClassDeclaration: checkClass,
    ClassExpression: checkClass,
    BinaryExpression({ left }: { readonly left: { readonly type: string } }) {
      needsPrivateMembers ||= left.type === 'PrivateIdentifier';
    },
    PrivateIdentifier({ start }) {
      characters[start] = '$';
    },
  }).visit(parseSync(path, code).program);

  return needsPrivateMembers ? code : characters.join('');
}

export const PLAIN_MEMBERS: Plugin = {
  name: 'plain-members',
  setup: (build) => {
    build.onLoad({ filter: REQUEST_PATH_FILES }, ({ path }) => {
      const code = readFileSync(path, 'utf8');
      return code.includes('.#') ? { contents: withPlainMembers(path, code) } : undefined;
    });
  },
};
