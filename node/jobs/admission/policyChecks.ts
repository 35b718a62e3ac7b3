/** Checks a job against the organization's own policy. */

import type { PeerId } from "#crypto/primitives/identity.ts";
import type { ExactDisclosureRule } from "#protocols/federation/charter/rules.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { queryEpsilonOf, techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import { unitRefusalByPolicy } from "#src/jobs/keys/unitRules.ts";
import { RESTART_THE_NODE } from "../../api/restartText.ts";
import { exactDisclosureOf } from "./charterFloor.ts";
import { type JobPolicy, type Judgement, type Refusal, refuse } from "./judgement.ts";

export function refuseEpsilon({ maximumEpsilon }: JobPolicy): Refusal {
	return refuse(
		"policy.epsilon",
		`our policy allows epsilon up to ${maximumEpsilon}. Use a smaller epsilon, or raise policy.maximumEpsilon in node.yaml and ${RESTART_THE_NODE}`,
	);
}

/** @throws AlthingError `job.model_mismatch` */
export function refusalByPolicy(spec: ResolvedSpecification, policy: JobPolicy): Refusal | undefined {
	const { promise } = traitsOf(spec);
	if (promise !== undefined) {
		if (promise.epsilon > policy.maximumEpsilon) return refuseEpsilon(policy);
		if (promise.delta > policy.maximumDelta)
			return refuse("policy.delta", `our policy allows delta up to ${policy.maximumDelta}`);
	}
	const byUnit = unitRefusalByPolicy(promise, policy, techniqueOf(spec).alone === true);
	if (byUnit !== undefined) return refuse(byUnit.code, byUnit.reason);
	if (!policy.techniques.includes(spec.technique)) {
		return refuse(
			"policy.technique",
			`our policy does not allow ${spec.technique}. To allow it, add it to policy.techniques in node.yaml and ${RESTART_THE_NODE}`,
		);
	}
	const { maximumQueryEpsilon = Number.POSITIVE_INFINITY } = policy;
	if ((queryEpsilonOf(spec) ?? 0) > maximumQueryEpsilon)
		return refuse(
			"policy.epsilon",
			`our policy allows epsilon up to ${maximumQueryEpsilon} for one query (policy.maximumQueryEpsilon). Use a smaller epsilon, or raise that limit in node.yaml and ${RESTART_THE_NODE}`,
		);
	const exact = policy.exactDisclosures === "refuse" ? exactDisclosureOf(spec) : undefined;
	if (exact !== undefined)
		return refuse(
			"policy.exact_disclosure",
			`the job reveals ${exact} without differential privacy, which our policy refuses (policy.exactDisclosures)`,
		);
	if (policy.dataSets !== "all" && !policy.dataSets.includes(spec.data.set))
		return refuse("policy.data", `our policy does not allow jobs on dataset ${spec.data.set}`);
	const { model, validates } = traitsOf(spec);
	const parameters = model?.parameters() ?? validates?.parameters ?? 0;
	if (parameters > policy.maximumParameters) {
		return refuse(
			"policy.model_size",
			`the model has ${parameters} parameters, but our policy allows ${policy.maximumParameters}`,
		);
	}
	return undefined;
}

/**
 * Returns the policy's rule for a job with an exact disclosure. By default, a person must decide. An admin who
 * submits a job is such a person, because admins may read the records and approve any job.
 */
export function chooseExactRule(
	{ exactDisclosures }: Pick<JobPolicy, "exactDisclosures">,
	isFromAdmin = false,
): ExactDisclosureRule {
	return exactDisclosures ?? (isFromAdmin ? "allow" : "require_approval");
}

/**
 * Whether a job computes exact results from this organization's records. Such jobs count toward a yearly
 * limit.
 */
export function answersExactly(spec: ResolvedSpecification, self: PeerId): boolean {
	const { promise, isExact = promise === undefined, bringsRecords } = traitsOf(spec);
	return isExact && (bringsRecords?.(self) ?? true);
}

/**
 * Enforces the yearly limit on exact results. Repeated exact queries are an oracle that no protocol can
 * prevent.
 */
export function refusalByExactResults({
	spec,
	policy,
	self,
	exactResults,
}: Pick<Judgement, "spec" | "policy" | "self" | "exactResults">): Refusal | undefined {
	const allowed = policy.exactResultsPerYear;
	if (!answersExactly(spec, self) || exactResults() < allowed) return undefined;
	return refuse(
		"policy.exact_results",
		`dataset ${spec.data.set} was used in ${exactResults()} jobs with exact results within a year, and our policy allows ${allowed} (policy.exactResultsPerYear). Differentially private results do not count`,
	);
}
