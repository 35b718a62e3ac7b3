/** Finds the releases of this node from which a job's settings were chosen: noisy counts and private tunings. */
import { privacyUnitOf } from "#src/data/schema.ts";
import { rdpOf } from "#src/privacy/accounting/rdp.ts";
import { type SizeQuery, sizeQueryEvent } from "../../data/measuring/sizeQueries.ts";
import type { FileTerms } from "./fileTrainings.ts";
import type { Releases, Tuning } from "./releases.ts";
import { type Origin, precedes, type Source, sharesRecords, type TracedJob } from "./source.ts";

/** @param terms present if the job was planned by a training on a file */
export function findSettingsOrigin(
	job: TracedJob,
	{ tunings }: Releases,
	terms: FileTerms | undefined,
): Origin {
	const unit = privacyUnitOf(job.spec.data.description);
	const toCount = (query: SizeQuery, epsilon: number | undefined): Source[] => {
		if (epsilon === undefined) return [];
		const loss = { curve: rdpOf(sizeQueryEvent(query, epsilon)), slackDelta: 0 };
		return [{ kind: "count", epsilon, delta: 0, unit, loss }];
	};
	const used = tunings.filter(
		(one) =>
			(one.dataset === job.spec.data.set || sharesRecords(one, job)) &&
			precedes(one, job) &&
			usesChoice(job, one),
	);

	return {
		sources: [
			...toCount("count", terms?.sizeEpsilon),
			...toCount("rowsPerPerson", terms?.medianEpsilon),
			...used.map(({ id, epsilon, delta, unit }): Source => ({ kind: "tuning", id, epsilon, delta, unit })),
		],
		notProtected: [
			"whatever else the submitter learned from records and used to choose the job's settings, such as a sweep, an earlier result or a release at another node",
		],
		planned: terms,
	};
}

/**
 * Whether a job has any setting that a tuning chose among several values. The node cannot tell a copied value from a
 * coincidence, so it counts both.
 */
function usesChoice({ spec }: TracedJob, { chosen, candidates }: Tuning): boolean {
	const own: Record<string, unknown> = { ...spec.training, ...spec.privacy };
	const keys = [...new Set([chosen, ...candidates].flatMap((one) => Object.keys(one)))];
	const varied = keys.filter((key) => candidates.some((one) => one[key] !== chosen[key]));

	// A candidate without a key keeps the value of the tuned job, which only the other candidates' values rule out.
	return varied.some((key) =>
		key in chosen
			? own[key] === chosen[key]
			: candidates.every((one) => !(key in one) || one[key] !== own[key]),
	);
}
