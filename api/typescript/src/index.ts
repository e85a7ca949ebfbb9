import createClient, { type Client } from "openapi-fetch";
import { asProblem, errorOf, type Problem } from "./errors.js";
import type { components, paths } from "./schema.js";
import type { Session } from "./session.js";
import { follow, poll } from "./stream.js";
import { Transport, type ShopOptions } from "./transport.js";

export { Refusal, Unavailable, type Problem } from "./errors.js";
export type { components, operations, paths } from "./schema.js";
export type { TokenStorage, Tokens } from "./session.js";
export type { ShopOptions } from "./transport.js";
export type Schemas = components["schemas"];

/** `GET`, `POST` and the other methods are those of openapi-fetch. */
export interface Shop extends Client<paths> {
  readonly session: Pick<Session, "tokens">;
  /** Yields a sale's state and stock now, and again after each change. */
  watchSale(id: string, options?: { signal?: AbortSignal }): AsyncGenerator<Schemas["SaleNews"] | Schemas["Sale"]>;
  /** For staff: yields the shop's events without a gap, from now or after the `id` of an earlier one. */
  watchEvents(options?: { after?: string; signal?: AbortSignal }): AsyncGenerator<Schemas["EventStreamMessage"]>;
  /** Measures the shop's clock, and returns a function that tells its time as `Date.now` does. */
  clock(): Promise<() => number>;
}

/** openapi-fetch needs an address. The transport replaces it with that of a node. */
const PLACEHOLDER = "http://shop.invalid";

/** A browser opens only six HTTP/1.1 connections to one address, and other requests need some of them. */
const SALE_STREAMS_MAX = 3;

export function createShop(options: ShopOptions): Shop {
  const transport = new Transport(options);
  let saleStreams = 0;
  const client = createClient<paths>({
    baseUrl: PLACEHOLDER,
    bodySerializer: (body) => (isFile(body) ? body : JSON.stringify(body)),
    async fetch(request) {
      const body = await request.arrayBuffer();
      const headers = new Headers(request.headers);
      // openapi-fetch calls every body JSON.
      if (request.url.startsWith(`${PLACEHOLDER}/v1/admin/imports/`)) headers.set("content-type", "application/octet-stream");
      const { cache, credentials, keepalive } = request;
      return transport.send({
        method: request.method,
        path: request.url.slice(PLACEHOLDER.length),
        headers,
        body: body.byteLength > 0 ? body : undefined,
        signal: request.signal,
        init: { cache, credentials, keepalive },
      });
    },
  });
  return {
    ...client,
    session: transport.session,

    async *watchSale(id, { signal } = {}) {
      const path = `/v1/sales/${encodeURIComponent(id)}`;
      const pollUntil = (until: number) => poll<Schemas["Sale"]>(transport, `${path}?consistency=local`, until, signal);
      if (saleStreams >= SALE_STREAMS_MAX) return yield* pollUntil(Infinity);
      saleStreams += 1;
      try {
        for await (const { event, data, refusedUntil } of follow(transport, `${path}/events`, undefined, signal)) {
          if (refusedUntil) yield* pollUntil(refusedUntil);
          if (data && event !== "heartbeat") yield JSON.parse(data);
        }
      } finally {
        saleStreams -= 1;
      }
    },

    async *watchEvents({ after, signal } = {}) {
      for await (const { id, event, data } of follow(transport, "/v1/admin/events", after, signal)) {
        if (id && event && data) yield { id, event, data: JSON.parse(data) };
      }
    },

    async clock() {
      // The quickest of three round trips has the least error.
      let best = { roundTripMs: Infinity, offsetMs: 0 };
      for (let sample = 0; sample < 3; sample++) {
        const sentAt = Date.now();
        const { now } = await ok(client.GET("/v1/time"));
        const roundTripMs = Date.now() - sentAt;
        const offsetMs = Date.parse(now) - (sentAt + roundTripMs / 2);
        if (roundTripMs < best.roundTripMs) best = { roundTripMs, offsetMs };
      }
      return () => Date.now() + best.offsetMs;
    },
  };
}

function isFile(body: unknown): boolean {
  return typeof body === "string" || body instanceof Blob || body instanceof ArrayBuffer || ArrayBuffer.isView(body);
}

type Result<T> = { data: T; error?: never; response: Response } | { data?: never; error: Problem; response: Response };

/** Returns the body of a success. Throws a `Refusal` otherwise. */
export async function ok<T>(request: Promise<Result<T>>): Promise<T> {
  const { data, error, response } = await request;
  if (!response.ok) throw errorOf(response, asProblem(error));
  return data as T;
}

/** Yields the items of all pages of a list. `getPage` must pass its argument as the query's `cursor`. */
export async function* items<T>(
  getPage: (cursor: string | undefined) => Promise<Result<{ data: T[]; next_cursor: string | null }>>,
): AsyncGenerator<T> {
  let cursor: string | undefined;
  do {
    const page = await ok(getPage(cursor));
    yield* page.data;
    cursor = page.next_cursor ?? undefined;
  } while (cursor);
}
