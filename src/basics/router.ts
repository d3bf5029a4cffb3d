/** Finds the route of an HTTP request. Each server splits its own paths, and words its own errors. */

export interface Found<R> {
  readonly route: R;
  /** The values of the parameters in the path. */
  readonly parameters: Readonly<Record<string, string>>;
}

export interface Routing<R> {
  /** The parts of a route's path. `{name}` is a parameter. */
  readonly templateOf: (route: R) => readonly string[];
  /** The value of a parameter, or undefined if the part cannot be one. */
  readonly parameterOf: (part: string) => string | undefined;
  /** `allowed`: the methods that the path supports, or none if the path is unknown. */
  readonly errorOf: (allowed: readonly string[], method: string, parts: readonly string[]) => Error;
}

/** Returns the first route that matches, or throws. HEAD is routed like GET. */
export type Router<R> = (method: string, parts: readonly string[]) => Found<R>;

export function routerOf<R extends { readonly method: string }>(routes: readonly R[], routing: Routing<R>): Router<R> {
  const templates = routes.map((route) => ({ route, template: routing.templateOf(route) }));
  return (method, parts) => {
    const wanted = method === 'HEAD' ? 'GET' : method;
    const allowed: string[] = [];
    for (const { route, template } of templates) {
      const parameters = template.length === parts.length ? parametersOf(template, parts, routing) : undefined;
      if (parameters === undefined) continue;
      if (route.method === wanted) return { route, parameters };
      allowed.push(route.method);
    }
    throw routing.errorOf(allowed, method, parts);
  };
}

function parametersOf<R>(template: readonly string[], parts: readonly string[], { parameterOf }: Routing<R>) {
  const parameters: Record<string, string> = {};
  for (const [index, step] of template.entries()) {
    const part = parts[index] ?? '';
    if (step.startsWith('{')) {
      const value = parameterOf(part);
      if (value === undefined) return undefined;
      parameters[step.slice(1, -1)] = value;
    } else if (step !== part) return undefined;
  }
  return parameters;
}

/** `errorOf` creates the server's error for invalid input. */
export function decodedPart(part: string, errorOf: (message: string) => Error): string {
  if (!part.includes('%')) return part;
  try {
    return decodeURIComponent(part);
  } catch {
    throw errorOf(`${part} is not valid in a URL: each % must be followed by two hexadecimal digits`);
  }
}
