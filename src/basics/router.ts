/**
 * Finds the route of an HTTP request. The HTTP servers that use it split the path into segments and
 * create the errors themselves.
 */

export interface RouteMatch<R> {
  readonly route: R;
  /** The values of the parameters in the path. */
  readonly parameters: Readonly<Record<string, string>>;
}

export interface RouterOptions<R> {
  /** The parts of a route's path. `{name}` is a parameter. */
  readonly getPathTemplate: (route: R) => readonly string[];
  /** The value of a parameter, or undefined if the part cannot be one. */
  readonly parseParameter: (segment: string) => string | undefined;
  /**
   * Creates the error for a request that matches no route. `allowedMethods` are the methods that
   * the path supports; empty if the path is unknown.
   */
  readonly createError: (
    allowedMethods: readonly string[],
    method: string,
    segments: readonly string[],
  ) => Error;
}

/** Returns the first route that matches, or throws. HEAD is routed like GET. */
export type Router<R> = (method: string, segments: readonly string[]) => RouteMatch<R>;

export function createRouter<R extends { readonly method: string }>(
  routes: readonly R[],
  options: RouterOptions<R>,
): Router<R> {
  const templates = routes.map((route) => ({ route, template: options.getPathTemplate(route) }));

  return (method, segments) => {
    const routedMethod = method === 'HEAD' ? 'GET' : method;
    const allowedMethods: string[] = [];

    for (const { route, template } of templates) {
      if (template.length !== segments.length) continue;
      const parameters = matchTemplate(template, segments, options);
      if (parameters === undefined) continue;

      if (route.method === routedMethod) return { route, parameters };
      allowedMethods.push(route.method);
    }

    throw options.createError(allowedMethods, method, segments);
  };
}

function matchTemplate<R>(
  template: readonly string[],
  segments: readonly string[],
  { parseParameter }: RouterOptions<R>,
) {
  const parameters: Record<string, string> = {};

  for (const [index, templateSegment] of template.entries()) {
    const segment = segments[index] ?? '';
    if (templateSegment.startsWith('{')) {
      const value = parseParameter(segment);
      if (value === undefined) return undefined;
      parameters[templateSegment.slice(1, -1)] = value;
    } else if (templateSegment !== segment) {
      return undefined;
    }
  }

  return parameters;
}

/**
 * Decodes the percent escapes of a path segment. For an invalid escape, throws the error from
 * `createError`.
 */
export function decodePathSegment(
  segment: string,
  createError: (message: string) => Error,
): string {
  if (!segment.includes('%')) return segment;

  try {
    return decodeURIComponent(segment);
  } catch {
    throw createError(
      `${segment} is not valid in a URL: each % must be followed by two hexadecimal digits`,
    );
  }
}
