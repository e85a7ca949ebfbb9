import type { components } from "./schema.js";

export type Problem = components["schemas"]["Problem"];

/** The shop has refused a request. */
export class Refusal extends Error {
  override name = "Refusal";

  constructor(readonly problem: Problem) {
    super(`${problem.code}: ${problem.detail}`);
  }
}

/** No node gave a definite response, before the time ran out or the call had to stop. */
export class Unavailable extends Error {
  override name = "Unavailable";

  /**
   * @param executed Whether the request may have taken effect.
   * @param idempotencyKey Send a write again with this key to learn its outcome.
   */
  constructor(
    readonly executed: "no" | "maybe",
    readonly idempotencyKey: string | undefined,
    cause: unknown,
  ) {
    super(`no definite response from the shop (executed: ${executed})${"document" in globalThis ? "; also check cors.origins" : ""}`, { cause });
  }
}

/** Returns the shop's problem document in a response, if it has one. Leaves the response readable. */
export async function problemOf(response: Response): Promise<Problem | undefined> {
  if (!response.headers.get("content-type")?.startsWith("application/problem+json")) return undefined;
  return asProblem(await response.clone().json());
}

/** Returns a response's body if it is a problem document of the shop. A proxy can send one too, but without `executed`. */
export function asProblem(body: Problem | undefined): Problem | undefined {
  return body?.code && body.executed ? body : undefined;
}

/** Returns the error to throw for a response that is not a success. */
export function errorOf(response: Response, problem: Problem | undefined): Error {
  return problem ? new Refusal(problem) : new Error(`HTTP ${response.status}, which is not from the shop`);
}
