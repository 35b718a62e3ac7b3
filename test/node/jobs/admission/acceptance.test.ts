import { describe, expect, it, vi } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { outlookOf, refusalByBudget } from "#node/jobs/admission/budgetOutlook.ts";
import { requireCharter } from "#node/jobs/admission/charterFloor.ts";
import { cohortSecurityOf } from "#node/jobs/admission/cohortSecurity.ts";
import { minParticipantsOf, participationOf } from "#node/jobs/admission/selection.ts";
import { rulesSchema } from "#protocols/federation/index.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { queryEpsilonOf } from "#src/catalog/techniques.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import type { ChangeRecord } from "#src/privacy/budget/changes.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { flowerJob } from "#test/src/techniques/training/ownLoop/flowerSites.ts";
import { charter, judge, keys, organizations, spec } from "../judging.ts";

describe("an organization's answer to a proposed job", () => {
	it("is no to updates larger than the messages it takes, with both sizes", async () => {
		expect(await judge({ messageBytes: 2600 })).toEqual({ decision: "accept" });
		expect(await judge({ messageBytes: 1000 })).toMatchObject({
			decision: "refuse",
			code: "job.message_too_large",
			reason: expect.stringMatching(/messages of \S+ MiB, but this organization accepts at most 0.1 MiB/),
		});
	});

	it("holds a Flower app to the minimum by its stated number of records", async () => {
		const { description } = flowerJob().data;
		const flower = flowerJob({ data: { set: "digits-8x8", description } });
		const rules = {
			privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
			dataRequirements: { minimumRecords: 10 },
		};
		const app = { spec: flower, description, rules, rows: 0 };
		// The stated count is exact, so it is compared only after approval.
		expect(await judge({ ...app, appRecords: 9 })).not.toMatchObject({ decision: "refuse" });
		expect(await judge(app)).toMatchObject({ code: "policy.few_records" });
		expect(await judge({ rules, rows: 0 })).toMatchObject({ code: "policy.few_records" });
	});

	it("is yes within charter, policy, data and budget; a person's where the policy asks for one", async () => {
		expect(await judge()).toEqual({ decision: "accept" });
		expect(await judge({ policy: { autoApproveJobs: false } })).toEqual({ decision: "ask" });
		const own = { policy: { autoApproveJobs: false }, submitter: "us" };
		expect(await judge(own)).toEqual({ decision: "accept" });
	});

	it("is no where the data set has answered exactly often enough, unless the result has a promise", async () => {
		const question = checkAnyJob({
			name: "sum",
			technique: "secure_mpc",
			protocol: "secret_sharing",
			data: { set: "digits-8x8", description: spec().data.description },
			program: { name: "sum", column: "pixel_0", bounds: [0, 16], maximumRecordsPerSite: 1000 },
			privacy: { mechanism: "none" },
		}) as never;
		const asked = {
			spec: question,
			rules: {
				privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] },
			},
			policy: { exactResultsPerYear: 2, techniques: ["secure_mpc", "federated_learning"] },
		};
		expect((await judge({ ...asked, exactResults: 1 })).decision).not.toBe("refuse");
		expect(await judge({ ...asked, exactResults: 2 })).toMatchObject({
			decision: "refuse",
			code: "policy.exact_results",
			reason: expect.stringMatching(/2 jobs with exact results within a year, and our policy allows 2/),
		});
		expect(await judge({ ...asked, spec: spec(), exactResults: 2 })).toEqual({ decision: "accept" });

		const training = { ...asked, spec: { ...spec(), privacy: { mechanism: "none" as const } } };
		expect(await judge({ ...training, exactResults: 1 })).toEqual({ decision: "accept" });
		expect(await judge({ ...training, exactResults: 2 })).toMatchObject({ code: "policy.exact_results" });
	});

	it("follows the stricter of the charter's and the policy's rule for exact disclosures", async () => {
		const exact = { ...spec(), privacy: { mechanism: "none" as const } };
		const floor = { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] };
		const order = ["allow", "require_approval", "refuse"] as const;
		for (const [i, ofCharter] of order.entries())
			for (const [j, ofPolicy] of order.entries())
				for (const submitter of ["us", "somebody else"]) {
					const rules = { privacyFloor: { ...floor, exactDisclosures: ofCharter } };
					const given = { rules, policy: { exactDisclosures: ofPolicy }, submitter };
					const { decision } = await judge({ ...given, spec: exact });
					expect(decision).toBe(["accept", "ask", "refuse"][Math.max(i, j)]);
					expect(await judge(given)).toEqual({ decision: "accept" });
				}
		expect(rulesSchema.parse({}).privacyFloor).not.toHaveProperty("exactDisclosures");
	});

	it("leaves an exact job to a person by default, unless an admin of this node submitted it", async () => {
		const exact = { ...spec(), privacy: { mechanism: "none" as const } };
		const floor = { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] };
		const given = { spec: exact, rules: { privacyFloor: floor }, policy: { exactDisclosures: undefined } };
		expect(await judge(given)).toEqual({ decision: "ask" });
		expect(await judge({ ...given, spec: spec() })).toEqual({ decision: "accept" });
		expect(await judge({ ...given, submitter: "us" })).toEqual({ decision: "ask" });

		const ofAdmin = { ...given, submitter: "us", isFromAdmin: true };
		expect(await judge(ofAdmin)).toEqual({ decision: "accept" });
		const strict = { exactDisclosures: "require_approval" } as const;
		expect(await judge({ ...ofAdmin, policy: strict })).toEqual({ decision: "ask" });
		const rules = { privacyFloor: { ...floor, ...strict } };
		expect(await judge({ ...ofAdmin, rules })).toEqual({ decision: "ask" });
	});

	it("is no to a query above the policy's epsilon for one query, which leaves training alone", async () => {
		const query = (epsilon: number) =>
			checkAnyJob({
				name: "count",
				technique: "query",
				data: { set: "digits-8x8", description: spec().data.description },
				query: { kind: "count", privacy: { epsilon, delta: 1e-6 } },
			}) as never;
		const policy = { maximumQueryEpsilon: 0.5, techniques: ["query", "federated_learning"] };
		expect(await judge({ policy, spec: query(0.51) })).toMatchObject({
			code: "policy.epsilon",
			reason: expect.stringContaining("policy.maximumQueryEpsilon"),
		});
		expect(await judge({ policy, spec: query(0.5) })).not.toMatchObject({ code: "policy.epsilon" });
		expect(await judge({ policy })).toEqual({ decision: "accept" });
	});

	it("holds a statistic to the epsilon for one query, whichever technique computes it", async () => {
		const mean = { name: "mean", column: "x", bounds: [0, 1], maximumRecordsPerSite: 1000 };
		const training = {
			name: "logistic_regression",
			positive: { column: "x", equals: 1 },
			recordsPerSite: 1000,
		};
		const jobOf = (technique: string, rest: object, mechanism = "distributed_gaussian") =>
			checkAnyJob({
				name: "statistic",
				technique,
				data: { set: "digits-8x8" },
				privacy: { mechanism, epsilon: 1, delta: 1e-6 },
				...rest,
			}) as never;
		const refusedAt = async (job: never, maximumQueryEpsilon: number) => {
			const techniques = ["secure_mpc", "homomorphic_encryption", "psi"];
			const verdict = await judge({ policy: { maximumQueryEpsilon, techniques }, spec: job });
			return verdict.decision === "refuse" && verdict.reason.includes("policy.maximumQueryEpsilon");
		};
		const protocol = "secret_sharing";
		const from = keys.slice(0, 2).map(({ peer }) => peer);
		for (const job of [
			jobOf("secure_mpc", { protocol, program: mean }),
			jobOf("homomorphic_encryption", { program: mean }),
			jobOf("psi", { data: { set: "digits-8x8", from }, results: { kind: "count" } }, "site_gaussian"),
		])
			expect([await refusedAt(job, 0.99), await refusedAt(job, 1)]).toEqual([true, false]);
		expect(queryEpsilonOf(jobOf("secure_mpc", { protocol, program: training }))).toBeUndefined();
	});

	it("is a person's where a given model could make single records stand out, as no noise covers them", async () => {
		const model = { start: "ab".repeat(32) };
		expect(await judge({ spec: spec({ model }) })).toEqual({ decision: "accept" });
		const bare = { ...spec({ model }), privacy: { mechanism: "none" as const } };
		const rules = { privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } };
		expect(await judge({ spec: bare, rules })).toEqual({ decision: "ask" });
		expect(await judge({ spec: bare, rules, submitter: "us" })).toEqual({ decision: "accept" });
		const random = { ...spec(), privacy: bare.privacy };
		expect(await judge({ spec: random, rules })).toEqual({ decision: "accept" });
	});

	it.each([
		[
			"epsilon above the charter's floor",
			{ spec: spec({ privacy: { epsilon: 9 } }) },
			/exceeds the maximum of 8/,
		],
		[
			"no privacy where it is required",
			{ spec: { ...spec(), privacy: { mechanism: "none" as const } } },
			/requires differential privacy/,
		],
		[
			"a mechanism the charter does not allow",
			{ rules: { privacyFloor: { techniques: ["site_gaussian"] } } },
			/not among/,
		],
		[
			"fewer survivors than the charter asks for",
			{ spec: spec({ aggregation: { minimumSurvivors: 3 } }) },
			/the charter requires 4/,
		],
		[
			"more survivors than members",
			{ spec: spec({ aggregation: { minimumSurvivors: 6 } }) },
			/6 survivors of 5/,
		],
		[
			"epsilon above our policy",
			{ policy: { maximumEpsilon: 2 } },
			/our policy allows epsilon up to 2\. .* raise policy\.maximumEpsilon/,
		],
		["delta above our policy", { policy: { maximumDelta: 1e-7 } }, /delta up to/],
		[
			"a technique we do not take part in",
			{ policy: { techniques: [] } },
			/does not allow federated_learning/,
		],
		["a data set we do not lend", { policy: { dataSets: [] } }, /does not allow jobs on dataset/],
		[
			"a model too large",
			{ policy: { maximumParameters: 100 } },
			/650 parameters, but our policy allows 100/,
		],
		[
			"more memory than we give a job",
			{
				spec: {
					...spec(),
					model: { kind: "multilayer_perceptron" as const, hidden: [512, 512], activation: "tanh" as const },
				},
				policy: { maximumMemoryMiB: 10 },
			},
			/needs [1-9]\d MiB of memory on this node, but our policy allows 10 \(policy.maximumMemoryMiB\)/,
		],
		["a data set we do not have", { rows: undefined }, /no dataset named/],
		["another description of our records", { classes: ["0", "1"] }, /with a different schema/],
		[
			"fewer records than the charter asks for",
			{ rules: { dataRequirements: { minimumRecords: 1000 } } },
			/requires 1000 records/,
		],
		["a public batch smaller than our own sample", { rows: 2000 }, /samples more than/],
		["a budget that does not cover it", { limit: 1 }, /left of 1 at delta/],
	])("is no for %s, with the reason", async (_, overrides, reason) => {
		const answer = await judge(overrides);
		expect(answer.decision).toBe("refuse");
		expect(answer).toHaveProperty("reason", expect.stringMatching(reason));
	});
});

it("reports only a missing budget account as budget.no_account", async () => {
	expect(await judge({ ledger: new BudgetLedger() })).toMatchObject({ code: "budget.no_account" });

	const ledger = new BudgetLedger();
	vi.spyOn(ledger, "account").mockImplementation(() => {
		throw new AlthingError("privacy.unsupported_event", "This event is not supported.");
	});
	expect(await judge({ ledger })).toEqual({
		decision: "refuse",
		code: "privacy.unsupported_event",
		reason: "This event is not supported.",
	});
});

it("refuses sums between two organizations, and waits for a third one", () => {
	const two = charter({ minimumCohort: 2 }, organizations(2));
	expect(() => requireCharter(spec(), two)).toThrow(expect.objectContaining({ code: "job.too_few_parties" }));
	expect(minParticipantsOf(spec(), two)).toBe(3);
});

describe("a selection too small for the members that may be corrupt", () => {
	const selecting = (selection: object) =>
		resolveJobSpec(checkJobSpec({ ...spec(), selection: { strategy: "uniform", ...selection } }));

	it("is refused with the size that works, where the file chose it", () => {
		expect(() => requireCharter(selecting({ size: 2 }), charter())).toThrow(
			expect.objectContaining({
				code: "job.cohort_too_small",
				message: expect.stringMatching(/ask for 3 or more/),
			}),
		);
		expect(requireCharter(selecting({ size: 3 }), charter()).minimumSurvivors).toBe(3);
	});

	it("is raised where a coin decides how many are asked, and where a job has begun with it", () => {
		const poisson = selecting({ strategy: "poisson", probability: 0.3 });
		expect(requireCharter(poisson, charter()).minimumSurvivors).toBe(3);
		expect(participationOf(selecting({ size: 2 }), charter(), 5).minimumSurvivors).toBe(3);
	});

	it("is as large as before where nobody is assumed to be corrupt", () => {
		const three = charter({}, organizations(3));
		expect(requireCharter(spec(), three)).toEqual({ participants: 3, corruption: 0, minimumSurvivors: 3 });
		expect(requireCharter(selecting({ size: 2 }), three).minimumSurvivors).toBe(2);
	});
});

describe("a job whose updates are too short to tell numbers of", () => {
	const open = { privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } };
	const label = { kind: "class", column: "y", classes: ["a", "b"] };
	const description = { name: "tiny", label, features: { count: 4, bounds: [0, 1], scale: "unit" } };
	const tiny = (more: object = {}) =>
		resolveJobSpec(
			checkJobSpec({
				name: "tiny",
				technique: "federated_learning",
				data: { set: "tiny", description },
				model: { kind: "softmax_regression" },
				training: { rounds: 5, algorithm: "fedavg" },
				privacy: { mechanism: "none" },
				...more,
			}),
		);

	it("is refused by everybody if it asks for that, and has the bound, which tells none, if it does not", () => {
		const asked = tiny({ robustness: { mode: "reputation", attackers: 1 } });
		expect(() => requireCharter(asked, charter(open))).toThrow(
			/reputation cannot be used with a model this small/,
		);
		expect(tiny().robustness?.mode).toBe("norm_bound");
		expect(requireCharter(tiny(), charter(open)).participants).toBe(5);
	});
});

describe("a job of a large cohort", () => {
	const rules = { assumedCorruptFraction: 0.2, minimumSurvivorFraction: 0.6 };

	it("gets a sparse graph whose parameters are told", () => {
		const large = charter(rules, organizations(200));
		const job = spec({ aggregation: { minimumSurvivors: 180 } });
		const who = requireCharter(job, large);
		expect(cohortSecurityOf(job, who)).toEqual({
			participants: 200,
			assumedCorrupt: 40,
			quorum: 121,
			minimumSurvivors: 180,
			graph: "ring",
			shareHolders: 60,
			threshold: 40,
			maskedNeighbours: 60,
			windowSurvivors: 40,
		});
	});

	it("is refused when its numbers allow no secure graph, with what to change", () => {
		const large = charter({ ...rules, assumedCorruptFraction: 1 / 3 }, organizations(1000));
		expect(() => requireCharter(spec({ aggregation: { minimumSurvivors: 700 } }), large)).toThrow(
			/Raise aggregation.minimumSurvivors/,
		);
	});

	it("of a small one is masked against everybody", () => {
		const job = spec();
		expect(cohortSecurityOf(job, requireCharter(job, charter()))).toMatchObject({
			graph: "complete",
			shareHolders: 4,
			threshold: 3,
		});
	});
});

describe("a budget that is in the way of a job", () => {
	const at = "2026-01-02T00:00:00.000Z";
	const [submitter, dataset] = ["12D3KooWSubmitter", "patients"];
	const costs = [{ partition: "train", event: gaussian(2), extraDelta: 0 }] as const;
	const ledgerWith = (...changes: ChangeRecord[]) => {
		const ledger = new BudgetLedger();
		const limits = {
			epsilonLimit: 10,
			deltaLimit: 1e-5,
			composition: "adaptive",
			children: "sequential",
		} as const;
		const opened = [
			{ type: "open", account: "clinic", kind: "organization", ...limits },
			{ type: "open", account: dataset, kind: "dataset", parent: "clinic", ...limits },
		] as const;
		for (const change of [...opened, ...changes]) ledger.prepareChange(change, { at, by: "test" });
		return ledger;
	};
	const refusal = (ledger: BudgetLedger) =>
		refusalByBudget(ledger, { dataset, costs, jobId: "j", analyst: submitter, at });

	it("is named, whichever limit it is", () => {
		expect(refusal(ledgerWith())).toBeUndefined();
		expect(refusal(ledgerWith({ type: "freeze", account: "clinic", reason: "inquiry" }))).toEqual({
			code: "budget.frozen",
			reason: "the privacy budget of account clinic is frozen: inquiry",
		});
		expect(refusal(ledgerWith({ type: "expire", account: dataset, expiresAt: at }))?.code).toBe(
			"budget.expired",
		);
		const limited = ledgerWith({ type: "analyst", account: dataset, analyst: submitter, epsilonLimit: 0.5 });
		expect(refusal(limited)?.reason).toMatch(
			/^its submitter may spend epsilon 0.5 of .* dataset patients at delta \S+, and 0 is/,
		);
		const poor = ledgerWith({ type: "limits", account: "clinic", epsilonLimit: 0.1, deltaLimit: 1e-5 });
		expect(refusal(poor)?.reason).toMatch(/account clinic, which has epsilon 0.1 left of 0.1 at delta/);
	});

	it("is told of a planned account too, and leaves it as it was", () => {
		const ledger = ledgerWith();
		const limits = { epsilonLimit: 10, deltaLimit: 1e-5 };
		ledger.prepareChange(
			{
				type: "open",
				account: "study",
				kind: "dataset",
				composition: "planned",
				children: "sequential",
				...limits,
			},
			{ at, by: "test" },
		);
		expect(outlookOf(ledger, { dataset: "study", costs })?.epsilonAfter).toBeGreaterThan(0);
		expect(ledger.totals.spent("study").epsilon).toBe(0);
	});

	it("is told before the job begins as it will be stated afterwards", () => {
		const ledger = ledgerWith();
		const outlook = outlookOf(ledger, { dataset, costs });
		const request = { ...costs[0], dataset, jobId: "j", round: 0, attempt: 0, chargeId: "c" };
		ledger.prepareCharges([request], { at, by: "test" });
		expect(outlook).toMatchObject({ epsilonBefore: 0, epsilonLimit: 10 });
		expect(outlook?.epsilonAfter).toBeCloseTo(ledger.totals.spent(dataset).epsilon, 9);
	});
});
