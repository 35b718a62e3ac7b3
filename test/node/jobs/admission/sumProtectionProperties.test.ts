/** No job that a member admits has weaker sums than its charter allows, whatever the submitter writes. */

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { judgeJob } from "#node/jobs/admission/acceptance.ts";
import { minParticipantsOf, participationOf } from "#node/jobs/admission/selection.ts";
import { fastSetOf } from "#protocols/aggregation/fast/rules.ts";
import { acceptancesNeeded } from "#protocols/agreement/validity.ts";
import { type Charter, corruptionOf, electorateOf } from "#protocols/federation/index.ts";
import { checkAnyJob, type ResolvedSpecification, resolveSpecification } from "#src/catalog/specification.ts";
import { disclosureOf, traitsOf } from "#src/catalog/techniques.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { splitShare } from "#src/privacy/noiseShares.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { charter, organizations, spec } from "../judging.ts";

const PRIVACY = { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 };
const DATA = { set: "breast-cancer" };
const { aggregation: _, ...TRAINING } = spec();

const size = fc.integer({ min: 2, max: 6 });
const training = fc
	.tuple(
		fc.constantFrom({}, { tightNoise: true }),
		fc.oneof(
			fc.constant({}),
			size.map((size) => ({ selection: { strategy: "uniform", size } })),
			size.map((size) => ({ selection: { strategy: "poisson", probability: size / 6 } })),
			size.map((bufferSize) => ({ training: { ...TRAINING.training, schedule: "buffered", bufferSize } })),
		),
	)
	.map(([noise, rest]) => ({ ...TRAINING, privacy: { ...TRAINING.privacy, ...noise }, ...rest }));
const otherTechnique = fc.constantFrom(
	{
		technique: "study",
		revision: 5,
		data: DATA,
		privacy: PRIVACY,
		analyses: [{ kind: "table_one", columns: ["column 1"] }],
	},
	{
		technique: "query",
		data: DATA,
		query: { kind: "count", privacy: { epsilon: 1, delta: 1e-6 }, maximumRecordsPerSite: 1000 },
	},
	{
		technique: "federated_learning",
		data: DATA,
		privacy: PRIVACY,
		model: { kind: "boosted_trees" },
		training: { rounds: 10 },
	},
	{
		technique: "vertical_learning",
		data: { set: "patients", records: 500, classes: ["benign", "malignant"] },
		privacy: PRIVACY,
		model: { kind: "split_logistic_regression" },
		training: { epochs: 1, batch: 64, learningRate: 1 },
	},
);
const protection = fc.record(
	{ assumedCorrupt: fc.constant(1), minimumSurvivors: fc.oneof(fc.constant(2), size) },
	{ requiredKeys: [] },
);
const jobs = fc
	.tuple(fc.oneof({ arbitrary: training, weight: 2 }, otherTechnique), protection)
	.map(([job, keys]) => ({
		name: "job",
		...job,
		aggregation: keys,
	}));

const rules = fc.record({
	assumedCorruptFraction: fc.constantFrom(0, 0.2, 1 / 3),
	minimumSurvivorFraction: fc.constantFrom(0.51, 2 / 3, 0.67, 0.8, 1),
	minimumCohort: fc.constantFrom(2, 3),
	sumsOfTwo: fc.constantFrom(true, undefined),
});
/** The version that the submitter names, and the one in force. */
const versions = fc
	.tuple(rules, size, fc.option(rules, { freq: 2 }), fc.option(size, { freq: 2 }))
	.map(([rules, members, amended, now]) => ({
		rules,
		members,
		amended: amended ?? rules,
		now: now ?? members,
	}));

/** Returns the job if it passes the charter's checks, which come right before the policy that refuses everything. */
async function admitted(job: object, named: Charter, current: Charter) {
	try {
		const spec = resolveSpecification(checkAnyJob(job));
		const policy = { maximumEpsilon: 0 };
		const input = { spec, charter: named, currentCharter: current, policy, dataset: () => undefined };
		const verdict = await judgeJob(input as never);
		return verdict.decision === "refuse" && verdict.code === "policy.epsilon" ? spec : undefined;
	} catch (error) {
		if (error instanceof AlthingError) return undefined;
		throw error;
	}
}

/** Returns the participation of every start that is valid and can be planned. */
function startsOf(job: ResolvedSpecification, named: Charter): Participation[] {
	const minimumCohort = minParticipantsOf(job, named);
	const starts: Participation[] = [];
	const fewest = acceptancesNeeded({ electorate: electorateOf(named), minimumCohort });
	for (let participants = fewest; participants <= named.members.length; participants++)
		try {
			starts.push(participationOf(job, named, participants));
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
		}
	return starts;
}

function expectAllowed(job: ResolvedSpecification, who: Participation, version: Charter): void {
	const { minimumSurvivorFraction: fraction, sumsOfTwo } = version.rules;
	const { participants, corruption, minimumSurvivors } = who;
	const contributors = traitsOf(job).contributors(participants);
	expect(corruption).toBeGreaterThanOrEqual(corruptionOf(version));
	expect(minimumSurvivors).toBeGreaterThanOrEqual(fraction * contributors - 1e-9);
	if (corruption > 0 && minimumSurvivors >= corruption + 2) return;

	const isPair = version.members.length === 2 && sumsOfTwo === true;
	expect(isPair || fraction <= 2 / 3).toBe(true);
	expect([corruptionOf(version), minimumSurvivors]).toEqual([0, 2]);
	if (participants === 2 && isPair) expect(corruption).toBe(1);
	// Two of three may start alone only if the charter says so (docs/how-to/let-a-member-be-away.md).
	if (participants === 2 && !isPair) expect(version.rules.minimumCohort).toBe(2);
	expect(disclosureOf(job).items[0]?.id).toBe("own_totals");
}

/** The shares that a cheater does not know add up to the whole noise, in a full session and in a fast one. */
function expectWholeNoise(job: ResolvedJobSpec, who: Participation): void {
	const { noise, encoding, shareCounts } = planTraining(job, who);
	const { noiseMultiplier, parameterSigma } = noise[0]!;
	const whole = noiseMultiplier * encoding.sensitivity;
	const known = Math.max(1, who.corruption);
	expect(parameterSigma * Math.sqrt(who.minimumSurvivors - known)).toBeGreaterThanOrEqual(whole);

	const members = organizations(who.participants).map(({ peer }) => peer);
	const set = fastSetOf({ members, corruption: who.corruption }, who.participants);
	const split = shareCounts && splitShare(parameterSigma, shareCounts, set);
	const { sums, selection } = traitsOf(job);
	if (split === undefined || sums === "buffered" || selection !== undefined) return;
	// A contribution to a sum of two must be private by itself.
	const honest = who.minimumSurvivors === 2 ? 1 : who.participants - known;
	expect(split.sigmaFast * Math.sqrt(honest)).toBeGreaterThanOrEqual(whole);
}

test("an admitted job has the f, the survivors and the noise that both charter versions require", async () => {
	const seen = new Set<string>();
	const plans = new Map<string, [ResolvedJobSpec, Participation]>();
	const property = fc.property(jobs, versions, async (file, { rules, members, amended, now }) => {
		const named = charter(rules, organizations(members));
		const current = charter(amended, organizations(now));
		const job = await admitted(file, named, current);
		if (job === undefined) return;

		for (const who of startsOf(job, named)) {
			for (const version of [named, current]) expectAllowed(job, who, version);
			const isNetwork = "model" in file && file.model === TRAINING.model;
			if (isNetwork)
				plans.set(JSON.stringify([{ ...job, aggregation: {} }, who]), [job as ResolvedJobSpec, who]);
			seen.add(job.technique).add(`${who.minimumSurvivors} survive, f = ${who.corruption}`);
		}
	});
	await fc.assert(property, { numRuns: 2000 });
	// Planning is slow.
	for (const [job, who] of [...plans.values()].slice(0, 25)) expectWholeNoise(job, who);

	const techniques = ["federated_learning", "query", "study", "vertical_learning"];
	const sums = ["2 survive, f = 0", "2 survive, f = 1", "3 survive, f = 1", "4 survive, f = 2"];
	expect([...seen]).toEqual(expect.arrayContaining([...techniques, ...sums]));
});
