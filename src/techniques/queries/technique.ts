/**
 * Federated queries: a count, mean, histogram or similar statistic over the records of all participants. This
 * is a small but complete example of a {@link Technique}.
 *
 * A query has one round. Each participant computes a vector of bounded sums over its records and adds its
 * *noise share*, which is a part of the discrete Gaussian noise that the total needs. Secure aggregation then
 * reveals the noisy total to every participant. This is the distributed discrete Gaussian mechanism (Kairouz,
 * Liu and Steinke 2021), with the differences listed in docs/explanation/privacy-theorem.md.
 *
 * Before it sends its vector, a node pays for it with a *charge* in its *ledger*, which tracks the privacy
 * budget of each dataset. A dataset has two disjoint *partitions*, its training set and its test set. A query
 * reads both, and is charged to both.
 *
 * A query with `followedBy` is a *measurement*. It estimates the columns' bounds for a training that follows,
 * and one approval covers both jobs (followedBy.ts).
 */

import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { packedSize } from "#crypto/masking/ringPacking.ts";
import { WIDE_BITS } from "#crypto/masking/wideRing.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import {
	aggregated,
	DECLARED_SIZE,
	PUBLIC_SIZE,
	statementOf,
	summedOver,
} from "../../jobs/commonDisclosures.ts";
import { type ContributionChoice, contributionBoundsOf } from "../../jobs/keys/contributionBounds.ts";
import { described, schemaMismatch } from "../../jobs/keys/describedRecords.ts";
import type { PersonBounds } from "../../jobs/keys/privacyUnit.ts";
import { aboveStatedCap, publicSizeOf } from "../../jobs/keys/recordCap.ts";
import { hashedParticipation, type Participation } from "../../jobs/participation.ts";
import { type SumPlan, sumBytes } from "../../jobs/sumRounds.ts";
import type { Technique } from "../../jobs/technique.ts";
import { guaranteeOf, PLAIN_ROUNDS, type PrivacyGuarantee } from "../../jobs/traits.ts";
import { PARTITIONS, type Partition } from "../../privacy/budget/records.ts";
import { slackDelta } from "../../privacy/noiseShares.ts";
import { slackEpsilon } from "../../privacy/slack.ts";
import { requireAnswerable } from "./answerable.ts";
import { withCaveats } from "./caveats.ts";
import { followingItems, isMeasuring, measuringContradiction, wholePrivacyOf } from "./followedBy.ts";
import { namedColumns } from "./namedColumns.ts";
import { queryPasses } from "./passes.ts";
import { planQuery, type QueryPlan, withPlannedCap } from "./plan.ts";
import { presentQuery } from "./presentation.ts";
import { type QueryJob, queryJobSchema, type ResolvedQueryJob } from "./queryJob.ts";
import { answerIn, UNANSWERED } from "./queryRound.ts";
import { queryContradiction } from "./spec.ts";

function queryJobHash(spec: ResolvedQueryJob): Uint8Array {
	return hashFields("althing/query-job/1", encodeCanonical(spec as never));
}

/**
 * The sums that each kind of query reveals. The disclosure statement names them because participants see all
 * of them, and not only the answer that is derived from them.
 */
const SUMS_OF: Readonly<Record<QueryJob["query"]["kind"], string>> = {
	count: "the number of matching records",
	sum: "the total of the column",
	mean: "the number of matching records and the total of the column",
	variance: "the number of matching records and the totals of the column and its squares",
	histogram: "the count in each cell of the histogram",
	quantiles: "a hierarchical histogram of the column",
	topK: "the count of every category, including those outside the top k",
	contingencyTable: "the count in each cell of the table",
	columns: "a histogram of each column, with its number of missing values",
	persons: "the number of persons with a matching row",
	rowsPerPerson: "a hierarchical histogram of the number of matching rows per person",
};

export const queries: Technique<QueryJob, ResolvedQueryJob, QueryPlan> = {
	name: "query",
	schema: queryJobSchema,
	validated: (spec, where) => unlessContradicted(spec, queryContradiction(spec.query), where),
	resolved: (spec, own) => {
		const resolved = described(spec, own, "statistics");
		requireAnswerable(resolved.query, resolved.data.description);
		return isMeasuring(resolved)
			? unlessContradicted(resolved, measuringContradiction(resolved), "job")
			: resolved;
	},
	hash: queryJobHash,
	traits: ({ query, followedBy }) => ({
		...PLAIN_ROUNDS,
		isQuery: true,
		rounds: 1,
		// The training that follows a measurement also reads columns that the query does not name.
		columns: () => (followedBy === undefined ? namedColumns(query) : undefined),
		promise: oneSumPromise(query.privacy, contributionBoundsOf(query.privacy)),
		recorded: { privacy: query.privacy, mechanism: "distributed_gaussian", model: query },
	}),
	disclosure: (spec) => {
		const { query, aggregation } = spec;
		const what = `${SUMS_OF[query.kind]}, ${summedOver(aggregation)}`;
		return statementOf(
			[
				aggregated("aggregate", what, isMeasuring(spec) ? wholePrivacyOf(spec) : query.privacy),
				...(isMeasuring(spec) ? followingItems(spec) : []),
				query.maximumRecordsPerSite === undefined || isMeasuring(spec) ? DECLARED_SIZE : PUBLIC_SIZE,
			],
			// These features can mark the job as experimental. The training that follows a measurement is not
			// tuned, so it uses the automatic optimizer.
			[isMeasuring(spec) && "automaticOptimizer"],
		);
	},
	present: presentQuery,
	plan: ({ query, aggregation }, who) => planQuery(query, who, aggregation),
	jobPlan: queryJobPlan,
	unfit: (spec, own) =>
		schemaMismatch(spec, own) ??
		aboveStatedCap(
			"query.maximumRecordsPerSite (--maximum-records)",
			spec.query.maximumRecordsPerSite,
			publicSizeOf(own),
		),
	workerTasks: async () => (await import("./workerTasks.ts")).queryWorkerTasks,
};

function queryJobPlan(spec: ResolvedQueryJob, who: Participation, plan: QueryPlan): SumPlan {
	const { kind, privacy } = spec.query;
	return {
		...oneSumPlan({ hash: queryJobHash(spec), kind, privacy, partitions: PARTITIONS }, who, plan),
		initialState: () => UNANSWERED,
		answer: (state) => {
			const answer = answerIn(state, spec.query);
			return answer && withCaveats(answer, spec.query, spec.data.description);
		},
		passes: queryPasses(withPlannedCap(spec.query, plan)),
	};
}

/**
 * Returns the job unchanged unless a contradiction between its options was found.
 * @throws AlthingError `job.invalid`
 */
export function unlessContradicted<Spec>(spec: Spec, contradiction: string | undefined, where: string): Spec {
	if (contradiction === undefined) return spec;
	throw new AlthingError("job.invalid", `${where}: ${contradiction}`, { where });
}

/** Returns the guarantee of a job that reveals a single noised sum. */
export function oneSumPromise(
	{ epsilon, delta }: Pick<PrivacyGuarantee, "epsilon" | "delta">,
	bounds: PersonBounds | undefined,
): PrivacyGuarantee {
	return guaranteeOf({ mechanism: "distributed_gaussian", epsilon, delta }, bounds);
}

interface AskedSum {
	/** The job's hash. */
	readonly hash: Uint8Array;
	readonly kind: string;
	readonly privacy: ContributionChoice & { readonly epsilon: number };
	/** The partitions that are read and charged. */
	readonly partitions: readonly Partition[];
}

/** Builds the part of the plan that all jobs with a single noised sum have in common. */
export function oneSumPlan(
	asked: AskedSum,
	who: Participation,
	plan: QueryPlan,
): Omit<SumPlan, "initialState" | "passes"> {
	const { length, event } = plan;
	// Every participant must compute the same hash. The four encoding parameters that are hashed come from
	// square roots and fractions, not exponentials, so they are identical on every processor. The wrap
	// probability is not hashed.
	const { scale, modulusBits, coordinateBound, sensitivity, wrapProbability } = plan.encoding;
	return {
		rounds: 1,
		length,
		modulusBits,
		sumWidth: modulusBits === WIDE_BITS ? "wide" : plan.isCoarse && "coarse",
		wrapProbability,
		hash: hashFields(
			"althing/query-plan/1",
			asked.hash,
			encodeCanonical({
				...hashedParticipation(who),
				length,
				encoding: { scale, modulusBits, coordinateBound, sensitivity },
				unitsPerRecord: plan.unitsPerRecord,
				sigmaLocal: plan.sigmaLocal,
			}),
		),
		planned: plan,
		charges: ({ samplerDistance }) => {
			// The noise is accounted for as one continuous Gaussian, although it is a sum of approximately sampled
			// discrete ones. The difference, called *slack*, is charged directly to delta.
			const extraDelta = slackDelta({
				sigmaLocal: plan.sigmaLocal,
				length,
				maximumContributors: who.participants,
				samplerDistance,
				epsilon: slackEpsilon(asked.privacy.epsilon),
			});
			return asked.partitions.map((partition) => ({ partition, event, extraDelta }));
		},
		total: asked.partitions.map((partition) => ({ partition, event })),
		footprintBytes: ({ participants }) => sumBytes(plan.encoding, participants),
		messageBytes: packedSize(length, modulusBits),
		mechanism: () => ({
			sensitivity,
			noiseMultiplier: plan.noiseMultiplier,
			query: asked.kind,
			sigmaLocal: plan.sigmaLocal,
			privacyUnit: asked.privacy.unit ?? "record",
		}),
	};
}
