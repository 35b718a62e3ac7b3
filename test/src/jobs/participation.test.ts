import { describe, expect, it } from "vitest";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { knownShares, type Participation } from "#src/jobs/participation.ts";
import { epsilonBounds } from "#src/privacy/accounting/accountant.ts";
import { roundEvent } from "#src/privacy/accounting/calibration.ts";
import { selfComposed } from "#src/privacy/accounting/events.ts";
import { effectiveNoiseMultiplier, sigmaFor } from "#src/privacy/integerNoise.ts";
import { planJob } from "../catalog/jobPlan.ts";
import { digitsJob } from "../techniques/training/federation.ts";

const privacy = { epsilon: 4, delta: 1e-6 };
const jobs = {
	training: digitsJob({ privacy: { mechanism: "distributed_gaussian", ...privacy, samplingRate: 0.3 } }),
	"a query": resolveSpecification(
		checkAnyJob({
			name: "question",
			technique: "query",
			data: { set: "breast-cancer" },
			query: { kind: "histogram", by: { column: "diagnosis", categories: ["benign", "malignant"] }, privacy },
		}),
	),
	"vertical learning": resolveSpecification(
		checkAnyJob({
			name: "columns",
			technique: "vertical_learning",
			data: { set: "people", records: 200, classes: ["no", "yes"] },
			model: { kind: "split_logistic_regression" },
			training: { epochs: 2 },
			privacy: { mechanism: "distributed_gaussian", ...privacy },
		}),
	),
};

/** What charters make of federations of these sizes with the default rules. */
const federations: readonly Participation[] = [
	{ participants: 2, corruption: 0, minimumSurvivors: 2 },
	{ participants: 3, corruption: 0, minimumSurvivors: 3 },
	{ participants: 4, corruption: 0, minimumSurvivors: 4 },
	{ participants: 5, corruption: 1, minimumSurvivors: 4 },
	{ participants: 10, corruption: 2, minimumSurvivors: 8 },
];

/** Of one site's share on every coordinate, and what the sum must carry to be charged as it is. */
function noiseOf(spec: (typeof jobs)[keyof typeof jobs], who: Participation) {
	const { noiseMultiplier, sigmaLocal, sensitivity } = planJob(spec, who).mechanism(0, []) as Record<
		string,
		number
	>;
	return {
		share: sigmaLocal as number,
		needed: sigmaFor({ noiseMultiplier: noiseMultiplier as number, sensitivity: sensitivity as number }),
	};
}

describe.each(Object.entries(jobs))("noise in shares of %s", (_, spec) => {
	it.each(federations)(
		"covers a record from members who take off what they know, of $participants",
		(who) => {
			const { share, needed } = noiseOf(spec, who);
			const unknown = who.minimumSurvivors - Math.max(1, who.corruption);
			expect(share * Math.sqrt(unknown)).toBeGreaterThanOrEqual(needed);
			expect(share * Math.sqrt(unknown)).toBeLessThan(needed * (1 + 1e-9));
		},
	);

	it("is what release 0.1 agreed on where a job started under it, and named by the same hash", () => {
		const [, three] = federations as [Participation, Participation];
		const old = { ...three, uncoveredOwnShare: true } as const;
		const { share, needed } = noiseOf(spec, old);
		expect(share * Math.sqrt(3)).toBeCloseTo(needed, 6);
		expect(planJob(spec, old).hash).not.toEqual(planJob(spec, three).hash);
	});
});

it("counts no share as known where somebody asks its own records alone", () => {
	expect(knownShares({ participants: 1, corruption: 0, minimumSurvivors: 1 })).toBe(0);
});

it("keeps the promised epsilon towards a member of three, where release 0.1 let it learn more", () => {
	const [, three] = federations as [Participation, Participation];
	const spec = digitsJob({
		training: { rounds: 60 },
		privacy: { mechanism: "distributed_gaussian", ...privacy, samplingRate: 0.3 },
	});
	const learned = (who: Participation) => {
		const { sigmaLocal, sensitivity } = planJob(spec, who).mechanism(0, []) as Record<string, number>;
		const sigma = sigmaLocal! * Math.sqrt(who.minimumSurvivors - 1);
		const seen = effectiveNoiseMultiplier({ sigma, sensitivity: sensitivity! });
		return epsilonBounds(selfComposed(roundEvent(0.3, seen), 60), privacy.delta).upper;
	};
	expect(learned(three)).toBeLessThanOrEqual(privacy.epsilon);
	expect(learned(three)).toBeGreaterThan(0.99 * privacy.epsilon);
	expect(learned({ ...three, uncoveredOwnShare: true })).toBeCloseTo(5.15, 1);
});
