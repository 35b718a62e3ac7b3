/** What one approval with a file covers, whatever its proposer submits next. */

import { describe, expect, it } from "vitest";
import { costsOf } from "#node/jobs/admission/budgetOutlook.ts";
import type { Follower } from "#node/jobs/admission/followUps.ts";
import { requireWaitable } from "#node/jobs/admission/waiting.ts";
import { buildMeasuringJob } from "#node/training/agree/agreedTraining.ts";
import { buildCover } from "#node/training/agree/cover.ts";
import { FileApprovals } from "#node/training/agree/fileApprovals.ts";
import { type JointRun, JointRuns } from "#node/training/runs/runs.ts";
import { buildJobDescription } from "#node/training/train/cardText.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed, techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import type { FilterLimits } from "#src/privacy/accounting/filter.ts";
import { JobTotals } from "#src/privacy/budget/jobTotals.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import type { Measuring } from "#src/techniques/queries/followedBy.ts";
import { multiplierOf } from "#src/techniques/queries/plan.ts";
import { plannedJob } from "#src/techniques/training/job/plannedJob.ts";

const number = { kind: "number", bounds: [0, 128], missing: 1, unreadable: "missing" };
const columns = { age: number, weight: number, ill: { kind: "category", values: ["no", "yes"] } };
const schema = datasetSchemaShape.parse({ name: "set", features: { scale: "symmetric", columns } });
const LEDGER = { epsilonLimit: 10, deltaLimit: 1e-5, weights: "broad" } as const;
const STRICT = { ...LEDGER, deltaLimit: 1e-7 };
const WHO = { participants: 3, corruption: 1, minimumSurvivors: 3, largestSize: 2000 };

const resolved = (job: object) => resolveSpecification(asProposed(checkAnyJob(job)), schema);
const charterOf = (...peers: string[]) =>
	({ members: peers.map((peer) => ({ peer })), rules: {} }) as unknown as Follower["charter"];
const proposed = { charter: charterOf("a", "b", "c"), proposal: { submitter: "a" } };
const proposal = buildMeasuringJob("ill", schema, { choices: { label: "ill", epsilon: 2, delta: 1e-6 } });
const measurement = { ...proposed, jobId: "measurement", spec: resolved(proposal) as Measuring };

function plannedFor(kind: string, ledger: FilterLimits = LEDGER) {
	const { query } = proposal;
	const request = {
		...{ dataset: "set", isFederated: true, epsilon: 2, delta: 1e-6, ledger },
		schema: effectiveSchema(schema, { label: "ill" }, "model"),
		before: [{ ...query.privacy, event: gaussian(multiplierOf(query)) }],
	};
	return plannedJob(request, { model: { kind }, reason: "" }).job;
}

const planned = plannedFor("additive");

type Others = Partial<Follower & { inForce: Follower["charter"] }>;

/** @param states of the measurement's charges, for each partition */
async function member(
	changes: Partial<JointRun> = {},
	{ epsilonLimit, deltaLimit }: FilterLimits = LEDGER,
	states = ["released"],
) {
	const runs = await JointRuns.open({
		collection: () => ({ list: async () => [], put: async () => {} }),
	} as never);
	const dataset = { addedAt: "then", description: schema };
	const cover = buildCover(measurement, dataset as never);
	await runs.put({
		dataset: "set",
		measurement: "measurement",
		isMeasured: true,
		cover,
		...changes,
	} as JointRun);

	const account = {
		period: { filterEpsilon: epsilonLimit, filterWeights: "broad" },
		limits: { delta: deltaLimit },
	};
	const charges = states.flatMap((state) =>
		PARTITIONS.map((partition) => ({
			record: { partition, event: gaussian(1) },
			final: state === "released",
			live: state === "refunded" ? [] : [0],
		})),
	);
	const jobs = new JobTotals({} as never, {} as never, { ofJob: () => charges } as never, {} as never);
	const limits = new Map<string, number>();
	const approvals = new FileApprovals({
		limits: {
			recordLimit: async (jobId: string, { epsilon }: { epsilon: number }) => limits.set(jobId, epsilon),
			findLimit: async (jobId: string) =>
				limits.has(jobId) ? { epsilon: limits.get(jobId), delta: 1e-6 } : undefined,
		},
		runs,
		datasets: { get: () => dataset },
		ledger: { account: () => account, jobs },
	} as never);
	/** Resolves with the measurement that covers a job, or with why none does. */
	async function answer(job: object, others: Others = {}, unit = {}): Promise<string | undefined> {
		const spec = resolved(job);
		const technique = techniqueOf(spec);
		const costs = costsOf(technique.jobPlan(spec, WHO, technique.plan(spec, WHO)), traitsOf(spec).promise);
		const charged = costs.map((cost) => ({ ...cost, ...unit }));
		const follower = { ...proposed, inForce: proposed.charter, jobId: "first", spec, ...others };
		return (
			(await approvals.claim(follower, { dataset: "set", costs: charged } as never, follower.inForce)) ??
			approvals.explain(follower)[0]
		);
	}
	return { answer, approvals, dataset, limits };
}

describe("an approval with a file", () => {
	it("covers one training, even of two that arrive together, and that one again after a restart", async () => {
		const { answer } = await member();
		const [first, second] = await Promise.all([answer(planned), answer(planned, { jobId: "second" })]);
		expect(first).toBe("measurement");
		expect(second).toBeUndefined();
		expect(await answer(planned)).toBe("measurement");
	});

	it("adds the evaluation to the training for a person at several organizations", async () => {
		const { answer } = await member();
		expect(await answer(planned, {}, { unit: "person", sitesPerPerson: 3 })).toContain("would cost");
	});

	it("counts a measurement that release 0.4.0 has charged twice, unless one charge was refunded", async () => {
		const answerAfter = async (first: string) =>
			(await member({}, LEDGER, [first, "released"])).answer(planned);
		expect(await answerAfter("held")).toContain("which was charged 2 times");
		expect(await answerAfter("refunded")).toBe("measurement");
	});

	it("states its epsilon for a repeated training only if that claims it and fits it", async () => {
		const claiming = (epsilon: number) => ({
			...planned,
			description: buildJobDescription("set", schema, { epsilon, delta: 1e-6 }, {}),
		});
		const { answer, limits } = await member({ training: "earlier" });
		await answer({ ...claiming(2), privacy: { ...planned.privacy, epsilon: 2 } }, { jobId: "costly" });
		await answer(claiming(1.9), { jobId: "smaller" });
		expect(await answer(claiming(2), { jobId: "again" })).toBeUndefined();
		expect([...limits]).toEqual([["again", 2]]);

		const proposer = await member({ training: "earlier", proposal: {} as never });
		await proposer.answer(claiming(2));
		expect(proposer.limits.size).toBe(0);
	});

	it("recognizes the generated description of a limit that it knows, and no other text", async () => {
		const { approvals, limits } = await member();
		const describeLimit = (epsilon?: number) =>
			buildJobDescription("set", schema, { epsilon, delta: 1e-6 }, {});
		const isGenerated = (description: string) =>
			approvals.hasGeneratedDescription({ jobId: "first", spec: resolved({ ...planned, description }) });

		// Without noise, and with the approved epsilon even though nothing is verified.
		for (const description of [describeLimit(), describeLimit(2)]) {
			expect(await isGenerated(description)).toBe(true);
			expect(await isGenerated(`${description} for a grant`)).toBe(false);
		}
		expect(await isGenerated(describeLimit(0.5))).toBe(false);
		limits.set("first", 0.5);
		expect(await isGenerated(describeLimit(0.5))).toBe(true);
	});

	it.each([false, true])(
		"states its epsilon only for a training that fits it (review: %s)",
		async (review) => {
			const { answer, limits } = await member({ review });
			await answer({ ...planned, privacy: { ...planned.privacy, epsilon: 2 } }, { jobId: "costly" });
			await answer(planned);
			expect([...limits]).toEqual([["first", 2]]);
		},
	);

	it("does not cover correlated noise, which a restart charges again", async () => {
		const { samplingRate: _, ...privacy } = { ...planned.privacy, correlation: "tree", minimumSeparation: 5 };
		const job = { ...planned, model: { kind: "softmax_regression" }, training: { rounds: 10 }, privacy };
		expect(await (await member()).answer(job)).toMatch(
			/a different mechanism|more than the approved statement/,
		);
	});

	it("covers trees", async () => {
		expect(await (await member()).answer(plannedFor("boosted_trees"))).toBe("measurement");
	});

	const withPrivacy = (changes: object) => ({ ...planned, privacy: { ...planned.privacy, ...changes } });
	const linear = { ...planned, model: { kind: "softmax_regression" } };
	it.each<[string, object, Others?]>([
		["would cost epsilon 2.0", withPrivacy({ epsilon: 1.02 * planned.privacy.epsilon })],
		["unit of privacy or delta", withPrivacy({ delta: 1e-5 })],
		["or a cohort", { ...planned, data: { ...planned.data, where: "age > 90" } }],
		["a different label", { ...planned, data: { set: "set", label: "age" } }],
		["more than the approved statement", { ...linear, aggregation: { minimumSurvivors: 2 } }],
		["another member", planned, { proposal: { submitter: "b" } }],
		["members have changed", planned, { charter: charterOf("a", "b", "c", "d") }],
		["members have changed", planned, { inForce: charterOf("b", "c") }],
	])("does not cover a job that gets the answer: %s", async (why, job, others) => {
		const { answer } = await member();
		expect(await answer(job, others)).toContain(why);
		expect(await answer(planned, { jobId: "second" })).toBe("measurement");
	});

	it("is used up by a person's decision on the proposer's training, and on no other job", async () => {
		const decided = { ...proposed, jobId: "decided", spec: resolved(planned) };
		const answerAfter = async (job: Follower) => {
			const { answer, approvals } = await member();
			await approvals.noteDecision(job);
			return answer(planned);
		};
		expect(await answerAfter(decided)).toBeUndefined();
		expect(await answerAfter({ ...decided, proposal: { submitter: "b" } })).toBe("measurement");
		expect(await answerAfter(measurement)).toBe("measurement");
	});

	it("covers nothing on a dataset that was registered again, or after --review", async () => {
		const { answer, dataset } = await member();
		dataset.addedAt = "now";
		expect(await answer(planned)).toContain("dataset has changed");
		expect(await (await member({ review: true })).answer(planned)).toContain("review");
	});

	it("covers a job only if it was fitted to this member's ledger", async () => {
		const { answer } = await member({}, STRICT);
		expect(await answer(planned)).toContain("would cost");
		expect(await answer(plannedFor("additive", STRICT))).toBe("measurement");
	});

	it("holds back a training that arrives before the schema is measured, unless that has failed", async () => {
		const early = { ...proposed, jobId: "first", spec: resolved(planned) };
		expect((await member({ isMeasured: false })).approvals.isEarly(early)).toBe(true);
		expect((await member({ isMeasured: false, problem: "changed" })).approvals.isEarly(early)).toBe(false);
	});
});

describe("a measurement that a training follows", () => {
	it("is refused, by the member's name, if one is on another version", () => {
		const members = ["a", "b", "c"].map((peer) => ({ peer, organization: `Clinic ${peer}` }));
		const check = (outdated: string) => () => {
			const upgrade = { who: "peer", to: "althing 9.0.0" };
			const versions = { of: (peer: string) => (peer === outdated ? { upgrade } : {}) };
			requireWaitable(
				{ ...measurement.spec, waitFor: "all" },
				{ members, rules: {} } as never,
				{ versions } as never,
			);
		};
		expect(check("c")).toThrow("Clinic c must upgrade");
		expect(check("stranger")).not.toThrow();
	});

	const strict = { ...columns, age: { kind: "number", bounds: [0, 1] } };
	const described = (changes: object) => ({
		...proposal,
		data: { set: "set", description: { ...schema, ...changes } },
	});
	it.each([
		["unreadable: missing", described({ features: { scale: "symmetric", columns: strict } })],
		["at most a person", described({ key: "id" })],
		["every number", { ...proposal, query: { ...proposal.query, columns: proposal.query.columns.slice(1) } }],
		["query.where", { ...proposal, query: { ...proposal.query, where: [{ column: "age", equals: 3 }] } }],
		["must include", { ...proposal, followedBy: { ...proposal.followedBy, epsilon: 0.6 } }],
		["followedBy.label", { ...proposal, followedBy: { ...proposal.followedBy, label: "other" } }],
	])("is refused with: %s", (message, job) => {
		expect(() => resolved(job)).toThrow(message);
	});
});
