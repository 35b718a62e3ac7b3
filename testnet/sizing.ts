/**
 * Computes the federation sizes that a job allows, the charter rules for each, and how many nodes may be
 * down.
 */

import { AlthingError } from "../crypto/error.ts";
import { requireCharter } from "../node/jobs/admission/charterFloor.ts";
import { participationOf } from "../node/jobs/admission/selection.ts";
import { countNeeded } from "../protocols/aggregation/index.ts";
import { rulesSchema } from "../protocols/federation/charter/rules.ts";
import { type Charter, corruptionOf } from "../protocols/federation/index.ts";
import type { ResolvedSpecification } from "../src/catalog/specification.ts";
import { techniqueOf, traitsOf } from "../src/catalog/techniques.ts";
import type { JobTraits } from "../src/jobs/traits.ts";
import type { RobustnessChoice } from "../src/techniques/training/robustness/robustnessChoice.ts";
import { MAX_NODES, MIN_NODES } from "./options.ts";

/** The properties of a job that the charter must allow. */
export interface FoundedFor {
	readonly traits: Pick<JobTraits, "promise" | "countsRecordsLate">;
	readonly spec?: { readonly aggregation: { readonly minimumSurvivors?: number | undefined } };
	readonly training?: { readonly name?: string; readonly robustness?: RobustnessChoice | undefined };
	/**
	 * The number of corrupt members that the charter assumes, if the job cannot tolerate the default fraction.
	 */
	readonly corruption?: number | undefined;
	/** A charter that does not follow from a job. */
	readonly charter?: { readonly name: string; readonly rules: Record<string, unknown> };
}

/**
 * Returns the charter rules for a federation of this size. The survivor fraction allows for one absent member,
 * or for those that the job's robustness rule excludes.
 */
export function rulesFor(members: number, job: FoundedFor): Record<string, unknown> {
	if (job.charter !== undefined) return job.charter.rules;
	const { corruption, traits } = job;
	const { promise } = traits;
	const spared = members - Math.max(1, leftOutBy(job.training?.robustness));
	// A job may ask for more survivors than the charter, but not for fewer.
	const surviving = Math.min(spared, job.spec?.aggregation.minimumSurvivors ?? spared) / members;
	return {
		minimumCohort: Math.min(3, members),
		// Many Flower and FLARE projects are written for two sites.
		...(members === 2 && job.traits.countsRecordsLate && { sumsOfTwo: true }),
		minimumSurvivorFraction: surviving > 0.5 ? Math.min(0.8, surviving) : 1,
		...(corruption === undefined ? {} : { assumedCorruptFraction: Math.min(1 / 3, corruption / members) }),
		privacyFloor:
			promise === undefined
				? { requireDifferentialPrivacy: false, techniques: ["none"] }
				: { maximumEpsilon: Math.max(8, promise.epsilon), techniques: [promise.mechanism] },
	};
}

/** Returns the maximum number of participants that the job's robustness rule excludes from a round. */
function leftOutBy(robustness: RobustnessChoice | undefined): number {
	return robustness?.mode === "reputation" ? robustness.attackers : 0;
}

/** The part of a charter that jobs are planned from: its rules, and placeholders for its members. */
function charterFor(members: number, job: FoundedFor): Charter {
	const rules = rulesSchema.parse(rulesFor(members, job));
	return { rules, members: Array.from({ length: members }, (_, i) => ({ peer: `member ${i}` })) } as Charter;
}

/**
 * Runs the checks that a node applies to a submitted job. A job that samples few participants may not
 * tolerate the default fraction of corrupt members in a large federation. The charter then assumes as many as
 * the job tolerates.
 * @returns `corruption` only in that case
 * @throws AlthingError `usage.invalid` with the reason and the sizes that work
 */
export function requireSize(
	spec: ResolvedSpecification,
	job: FoundedFor,
	members: number,
): Pick<FoundedFor, "corruption"> {
	const fit = fitted(spec, job, members);
	if (fit instanceof AlthingError) throw refuseSize(spec, job, members, fit);
	return fit;
}

/**
 * The part of {@link requireSize} that does not depend on the model, which is unknown until a trainer has attached.
 * @throws AlthingError `usage.invalid` with the sizes that work
 */
export function requireEnoughNodes(spec: ResolvedSpecification, job: FoundedFor, members: number): void {
	const refusal = members === MIN_NODES ? refusalOf(spec, charterFor(members, job)) : undefined;
	if (refusal?.code === "job.too_few_parties") throw refuseSize(spec, job, members, refusal);
}

function refuseSize(
	spec: ResolvedSpecification,
	job: FoundedFor,
	members: number,
	cause: AlthingError,
): AlthingError {
	const sizes = allowedSizes(spec, job);
	const advice = sizes.length === 0 ? "No testnet size works" : `Use --nodes ${ranges(sizes)}`;
	// A node advises changing the charter, but the testnet writes its own.
	const reason =
		cause.facts.missingRule === "sumsOfTwo"
			? "on a testnet, its secure aggregation needs at least three"
			: cause.message.replace(/\.$/, "");
	return new AlthingError(
		"usage.invalid",
		`Job ${spec.name} cannot run with ${members} organizations: ${reason}. ${advice}.`,
		{ nodes: members, sizes },
		{ cause },
	);
}

/** Returns the federation sizes that support the job, in ascending order. */
export function allowedSizes(spec: ResolvedSpecification, job: FoundedFor): number[] {
	const sizes = Array.from({ length: MAX_NODES - MIN_NODES + 1 }, (_, i) => MIN_NODES + i);
	return sizes.filter((members) => !(fitted(spec, job, members) instanceof AlthingError));
}

function fitted(
	spec: ResolvedSpecification,
	job: FoundedFor,
	members: number,
): Pick<FoundedFor, "corruption"> | AlthingError {
	const charter = charterFor(members, job);
	const refusal = refusalOf(spec, charter);
	if (refusal === undefined) return {};
	for (let corruption = corruptionOf(charter) - 1; corruption >= 1; corruption--)
		if (refusalOf(spec, charterFor(members, { ...job, corruption })) === undefined) return { corruption };
	return refusal;
}

function refusalOf(spec: ResolvedSpecification, charter: Charter): AlthingError | undefined {
	try {
		const technique = techniqueOf(spec);
		const who = requireCharter(spec, charter);
		technique.jobPlan(spec, who, technique.plan(spec, who));
		return undefined;
	} catch (error) {
		if (error instanceof AlthingError) return error;
		throw error;
	}
}

/** Formats sizes as ranges, such as `3 to 5, 8` for 3, 4, 5 and 8. */
function ranges(sizes: readonly number[]): string {
	const firsts = sizes.filter((size) => !sizes.includes(size - 1));
	const lasts = sizes.filter((size) => !sizes.includes(size + 1));
	return firsts.map((first, i) => (first === lasts[i] ? `${first}` : `${first} to ${lasts[i]}`)).join(", ");
}

/**
 * Returns how many nodes may be down, in the worst case, without stalling a training job.
 * @param members a size that the job allows
 */
export function mayBeDown(spec: ResolvedSpecification, job: FoundedFor, members: number): number {
	const { localMetrics, sums: schedule, buffer } = traitsOf(spec);
	// Gossip needs one neighbor, whereas a round under MPC needs every party.
	if (localMetrics) return members > 2 ? 1 : 0;
	if (schedule === "none") return 0;
	const charter = charterFor(members, job);
	const { corruption, minimumSurvivors } = participationOf(spec, charter, members);
	const needs = countNeeded({
		electorate: { members: new Array<string>(members).fill(""), corruption },
		minimumSurvivors: minimumSurvivors + leftOutBy(job.training?.robustness),
	});
	// A buffer that cannot be filled delays every round by several timeouts.
	return Math.max(0, members - Math.max(needs.members, buffer?.(members)?.capacity ?? 0));
}
