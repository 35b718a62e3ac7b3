/** The unit of privacy at submission and acceptance, and in what an approver or a model's user reads. */

import { describe, expect, it } from "vitest";
import { costsOf, outlookOf, refusalByBudget } from "#node/jobs/admission/budgetOutlook.ts";
import { requireCharter } from "#node/jobs/admission/charterFloor.ts";
import type { JobPolicy } from "#node/jobs/admission/judgement.ts";
import { refusalByMemory } from "#node/jobs/admission/resourceLimits.ts";
import { cardFacts } from "#node/models/card.ts";
import type { LoadedModel } from "#node/models/recordedModels.ts";
import { rulesSchema } from "#protocols/federation/index.ts";
import { stateDisclosure } from "#src/catalog/disclosureText.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { unitRefusalByPolicy } from "#src/jobs/keys/unitRules.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { excessNotice } from "#src/privacy/budget/excess.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { tightAnswer } from "#src/privacy/budget/statement.ts";
import { organizationCosts } from "#src/privacy/budget/units.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";
import { charter, judge, keys, spec } from "../judging.ts";

type Job = ReturnType<typeof spec>;

function withPersonColumn(job: Job): Job {
	return { ...job, data: { ...job.data, description: { ...job.data.description, person: "patient" } } };
}

const perRecord = spec();
const perClient = { ...perRecord, privacy: { ...perRecord.privacy, unit: "client" } } as Job;
const withoutNoise: Job = { ...perRecord, privacy: { mechanism: "none" } };
const perPerson = (sitesPerPerson = 1) =>
	withPersonColumn({
		...perRecord,
		privacy: { ...perRecord.privacy, unit: "person", sitesPerPerson },
	} as Job);

const ANY_NOISE = { requireDifferentialPrivacy: false, techniques: ["none", "distributed_gaussian"] };
const submitting =
	(job: Job, rule = {}) =>
	() =>
		requireCharter(job, charter({ privacyFloor: { ...ANY_NOISE, ...rule } }));

describe("a job's unit and its schema", () => {
	it("must agree at submission", () => {
		expect(submitting(withPersonColumn(perRecord))).toThrow(/Add `privacy.unit: person`/);
		expect(submitting({ ...perPerson(), data: perRecord.data })).toThrow(/names no person column/);
		expect(submitting(withPersonColumn(perClient))).toThrow(/per organization .* Use `privacy.unit: person`/);
		for (const job of [perPerson(), perRecord, perClient, withPersonColumn(withoutNoise)])
			expect(submitting(job)).not.toThrow();
	});

	it("must agree with this organization's own schema too", async () => {
		expect(await judge({ spec: perPerson() })).toMatchObject({
			code: "policy.unit",
			reason: expect.stringContaining("names no person column"),
		});
	});
});

describe("a rule that requires the person", () => {
	it("refuses records and clients in a charter, and leaves jobs without noise to other rules", () => {
		const rule = { privacyUnit: "person" };
		for (const job of [perRecord, perClient])
			expect(submitting(job, rule)).toThrow(/privacyFloor.privacyUnit/);
		for (const job of [perPerson(), withoutNoise]) expect(submitting(job, rule)).not.toThrow();
	});

	it("sets a minimum of sitesPerPerson", () => {
		const rule = { minimumSitesPerPerson: 3 };
		for (const job of [perPerson(2), perRecord, perClient])
			expect(submitting(job, rule)).toThrow(/at least 3 \(privacyFloor.minimumSitesPerPerson\)/);
		expect(submitting(perPerson(3), rule)).not.toThrow();
	});

	it("is named in a refusal by policy", async () => {
		expect(await judge({ policy: { privacyUnit: "person" } })).toMatchObject({
			code: "policy.unit",
			reason: "our policy requires privacy.unit person (policy.privacyUnit)",
		});
		expect(await judge({ policy: { privacyUnit: "record" } })).toEqual({ decision: "accept" });
	});

	it("asks for no other organizations in a local release", () => {
		const [protects, policy] = [{ person: { sitesPerPerson: 1 } }, { minimumSitesPerPerson: 2 }];
		expect(unitRefusalByPolicy(protects, policy, true)).toBeUndefined();
		expect(unitRefusalByPolicy(protects, policy, false)?.reason).toContain("policy.minimumSitesPerPerson");
	});

	it("adds no key to a charter without it", () => {
		const keysOfFloor = ["maximumEpsilon", "maximumDelta", "techniques", "requireDifferentialPrivacy"];
		expect(Object.keys(rulesSchema.parse({}).privacyFloor)).toEqual(keysOfFloor);
	});
});

const stamp = { at: "2026-01-02T03:04:05.000Z", by: "test" };

function personLedger(): BudgetLedger {
	const ledger = new BudgetLedger();
	const rules = {
		epsilonLimit: 9,
		deltaLimit: 1e-5,
		composition: "adaptive",
		children: "sequential",
	} as const;
	ledger.prepareChange({ type: "open", account: "visits", kind: "dataset", ...rules }, stamp);
	ledger.prepareChange({ type: "unit", account: "visits", unit: "person" }, stamp);
	return ledger;
}

it("an account for persons refuses a job per record or organization before approval", () => {
	const ledger = personLedger();
	const asked = (protects: Parameters<typeof costsOf>[1]) => ({
		...{ dataset: "visits", jobId: "job", analyst: keys[0]!.peer, at: stamp.at },
		costs: costsOf({ total: organizationCosts(gaussian(3)) }, protects),
	});
	const [person, client] = [asked({ person: { sitesPerPerson: 1 } }), asked({ coversOrganization: true })];
	for (const job of [asked({}), client]) expect(refusalByBudget(ledger, job)?.code).toBe("budget.unit");
	expect(refusalByBudget(ledger, person)).toBeUndefined();
	expect(outlookOf(ledger, person)?.unit).toBe("person");
});

it("the memory estimate covers all rows of the persons, and no refusal shows it", () => {
	const job: Job = withPersonColumn(withoutNoise);
	const who = submitting(job)();
	const plan = planJob(job, who);
	const refusal = (publicRows: number, maximumMemoryMiB: number) => {
		const dataset = () => ({
			trainingRows: 80,
			heldOutRows: 20,
			exactSizes: { trainingRows: 80, heldOutRows: 20 },
			publicRows,
			description: job.data.description,
		});
		const policy = { maximumMemoryMiB } as JobPolicy;
		return refusalByMemory({ spec: job, policy, dataset, self: "one", submitter: "one" }, plan, who);
	};
	// 64 float32 inputs in each of two million rows take 488 MiB.
	expect(refusal(2_000_000, 400)?.code).toBe("policy.memory");
	expect(refusal(2000, 400)).toBeUndefined();
	expect(refusal(2_000_000, 1)).toEqual(refusal(100, 1));
	const findMinLimit = (rows: number) => [...Array(400).keys()].find((limit) => !refusal(rows, limit));
	expect(findMinLimit(100)).toBe(findMinLimit(2 ** 14));
	expect(findMinLimit(2 ** 14 + 1)).toBeGreaterThan(findMinLimit(2 ** 14)!);
	expect(findMinLimit(2 ** 14 + 1)).toBe(findMinLimit(2 ** 15));
});

it("a job whose tails would use up the account's reserve of delta is refused before approval", () => {
	const refusal = (extraDelta: number) => {
		const total = [{ partition: "train", event: gaussian(3), extraDelta }] as const;
		const costs = costsOf({ total }, { person: { sitesPerPerson: 2 } });
		return refusalByBudget(personLedger(), {
			dataset: "visits",
			jobId: "job",
			analyst: keys[0]!.peer,
			at: stamp.at,
			costs,
		});
	};
	expect(refusal(1e-5 / 1025)).toBeUndefined();
	expect(refusal(1e-5 / 1023)?.reason).toContain("reserves for rare events");
});

it("training and evaluation together cost the stated epsilon at several organizations", {
	tags: "slow",
}, () => {
	const job = perPerson(2);
	const costs = costsOf(planJob(job, submitting(job)()), traitsOf(job).promise);
	const ledger = personLedger();
	const charge = { dataset: "visits", jobId: "job", round: 0, attempt: 0 };
	ledger.prepareCharges(
		costs.map((cost) => ({ ...charge, ...cost, chargeId: cost.partition })),
		stamp,
	);
	for (const query of ledger.jobs.queries("visits", "job", 1e-6))
		ledger.tight.learn(query, tightAnswer(query));
	const { train, heldOut } = ledger.jobs.spent("visits", "job", 1e-6);
	expect(train).toEqual(heldOut);
	expect(excessNotice(train.epsilon, 4)).toBeUndefined();
	expect(train.epsilon).toBeGreaterThan(3.5);
});

describe("the unit and its assumption", () => {
	const cardOf = (job: Job, participants = 5) => {
		const hashes = { canonicalHash: "ab".repeat(32), resultHash: "cd".repeat(32) };
		const record = { round: 5, metrics: { participants, parameterCount: 650, ...hashes } };
		const counted = { epsilon: 4, delta: 1e-6, method: "single" };
		const model = { job: { name: "digits" }, spec: job, record } as unknown as LoadedModel;
		return cardFacts(model, { status: "known", counted, parts: [], notProtected: [] });
	};

	it("are in the disclosure statement", () => {
		const { summary, items } = stateDisclosure(perPerson(2), { nameOf: String });
		expect(summary).toBe("epsilon 4 per person");
		const noised = items.filter(({ protection }) => protection === "differential_privacy");
		expect(noised).not.toEqual([]);
		for (const { assumes, protectionText } of noised) {
			expect(protectionText).toContain("per person");
			expect(assumes.filter((text) => /more than 2 .*sitesPerPerson/.test(text))).toHaveLength(1);
		}
		expect(stateDisclosure(perRecord, { nameOf: String }).summary).toBe("epsilon 4");
	});

	it("are on the model card", () => {
		const { privacy, limits } = cardOf(perPerson());
		expect(privacy).toMatchObject([{ unit: "all rows of one person added or removed" }]);
		expect(limits.join()).toContain("Assumption: no person has rows at more than 1 of the participants");
		expect(cardOf(perPerson(), 1).limits.join()).not.toContain("sitesPerPerson");
		expect(cardOf(perRecord).privacy).toMatchObject([{ unit: "one record added or removed" }]);
	});
});
