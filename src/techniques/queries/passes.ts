/** How a query reads records: one pass computes its exact sums. */
import type { Passes } from "../../jobs/passes.ts";
import type { FederatedQuery } from "./spec.ts";

export interface QueryPasses {
	readonly kind: "sums";
	readonly query: FederatedQuery;
}

export function queryPasses(query: FederatedQuery): QueryPasses {
	return { kind: "sums", query };
}

export function isQueryPasses(passes: Passes): passes is QueryPasses {
	return passes.kind === "sums";
}
