/** Local queries: one organization answers on its own records and adds all the noise itself (central DP). */

import { AlthingError } from "#crypto/error.ts";
import { WIDE_BITS } from "#crypto/masking/wideRing.ts";
import type { CentralPlan } from "../../jobs/kernel/releaseCells.ts";
import { aboveStatedCap, recordCap } from "../../jobs/keys/recordCap.ts";
import { type PrivacyEvent, selfComposed } from "../../privacy/accounting/events.ts";
import { answerFrom, type QueryAnswer, releaseQuery } from "./answer.ts";
import { laplaceLaw } from "./estimate.ts";
import { MAX_SUMMED_ROWS } from "./grain.ts";
import { layoutOf, ONE_RECORD, planQuery, requireSummable } from "./plan.ts";
import type { QuerySpec } from "./spec.ts";

/**
 * A query with room for every record of a dataset: its cap is the dataset's public size.
 * @param minStatedCap the lowest cap that may be stated. Public sizes are rounded up, so a true cap can be below them
 * @throws AlthingError `policy.many_records` if the query states a lower cap, or the dataset is too large for any
 */
export function withRoomFor(spec: QuerySpec, publicSize: number, minStatedCap = publicSize): QuerySpec {
	const { maximumRecordsPerSite: stated = publicSize } = spec;
	const key = "maximumRecordsPerSite (--maximum-records)";
	const refusal = stated < minStatedCap ? aboveStatedCap(key, stated, publicSize) : undefined;
	if (refusal === undefined && publicSize <= MAX_SUMMED_ROWS)
		return { ...spec, maximumRecordsPerSite: Math.max(1, publicSize) };
	const reason =
		refusal?.reason ??
		`the dataset has a public size of ${publicSize} records, but queries support at most ${MAX_SUMMED_ROWS}`;
	throw new AlthingError("policy.many_records", `The query is refused: ${reason}. Nothing was charged.`, {
		publicSize,
	});
}

/** The cost and mechanism of a local query. Both are public, and known before any record is read. */
export interface LocalPlan extends CentralPlan<QueryAnswer> {
	readonly mechanism: "discrete Laplace" | "discrete Gaussian";
	readonly event: PrivacyEvent;
}

/** A local query is planned as a federation of one. */
const ALONE = { participants: 1, corruption: 0, minimumSurvivors: 1 };
/**
 * The integer units for a fractional value. They keep its rounding error below 2^-10 of a record's maximum
 * contribution.
 */
const VALUE_UNITS = 2 ** 10;

/**
 * Plans a query on one organization's records. With pure epsilon (no delta), every coordinate gets discrete
 * Laplace noise of scale touched / epsilon records, charged as the `touched` mechanisms that a record takes
 * part in. For a person, the scale grows by the L1 norm of their bounded rows. With a delta or a noise multiplier, it uses the plan of a one-member federation, with exactly
 * sampled Gaussian noise.
 * @throws AlthingError `privacy.no_headroom`, `privacy.unreachable_target`
 */
export function planLocally(spec: QuerySpec): LocalPlan {
	const { privacy } = spec;
	if ("noiseMultiplier" in privacy || privacy.delta !== undefined) return gaussianPlan(spec);
	return laplacePlan(spec, privacy.epsilon);
}

function gaussianPlan(spec: QuerySpec): LocalPlan {
	// Nothing is sent, so the wider range costs nothing.
	const plan = planQuery(spec, ALONE, { sumBits: WIDE_BITS });
	return {
		mechanism: "discrete Gaussian",
		event: plan.event,
		grid: plan.encoding,
		noise: { sigma: plan.sigmaLocal },
		estimate: (noised) => releaseQuery(spec, plan, noised, 1),
	};
}

function laplacePlan(spec: QuerySpec, epsilon: number): LocalPlan {
	const layout = layoutOf(spec);
	const { touched, person: { l1, lInfinity, sites } = ONE_RECORD } = layout;
	const counts = spec.kind !== "sum" && spec.kind !== "mean" && spec.kind !== "variance";
	const cap = recordCap(spec.maximumRecordsPerSite, {});
	requireSummable(cap, layout);
	// A sum is at most 2^50 units, so a double holds it exactly with its noise.
	const units = counts ? 1 : 2 ** Math.floor(Math.log2(Math.max(1, VALUE_UNITS / (l1 * sites))));
	const sensitivity = units * l1 * sites;
	// Round up to cover the floating-point error of the division.
	const scale = ((sensitivity * touched) / epsilon) * (1 + 2 ** -51);
	const single = { kind: "discreteLaplace", scale, sensitivity } as const;
	return {
		mechanism: "discrete Laplace",
		event: touched === 1 ? single : selfComposed(single, touched),
		grid: { scale: units, coordinateBound: units * cap * lInfinity },
		noise: { laplaceScale: scale },
		estimate: (noised) => {
			const values = noised.map((value) => value / units);
			return answerFrom(spec, laplaceLaw(scale, units, counts ? 0 : 1 / (2 * units)), values, cap);
		},
	};
}
