/** Records that were only validated may join another dataset, and everything that they have spent goes with them. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { findEndedValidations } from "../../../../node/analysis/evaluation/endedValidations.ts";
import { listMovedJobs } from "../../../../node/budget/movedSpending.ts";
import { dataUsed } from "../../../../node/data/auditEntries.ts";
import { accountOf } from "../../../../node/data/registered.ts";
import { exactResultsBefore } from "../../../../node/jobs/runtime/exactResults.ts";
import { gaussian } from "../../../../src/privacy/accounting/events.ts";
import { PARTITIONS } from "../../../../src/privacy/budget/records.ts";
import { jobOf, schemaOf } from "../../../src/techniques/study/trial/trying.ts";
import { digitsJob } from "../../../src/techniques/training/federation.ts";
import { Site } from "./site.ts";
import { numbers, VISITS, visits } from "./visits.ts";

const site = new Site();
const SEVERAL = { code: "data.several_budgets" };
const readSpent = (account: string, delivery = 1) =>
	site.budgets.ledger.totals.spent(account, [delivery]).epsilon;

async function add(name: string, rows: readonly number[], more = {}): Promise<string> {
	const path = await site.write(`${name}.csv`, visits(rows));
	await site.add(name, { path, ...more });
	return path;
}

/** Without a noise multiplier, the validation is exact. */
async function validate(name: string, noiseMultiplier?: number): Promise<void> {
	const [dataset, earlier] = [site.datasets.require(name), site.validations.get(name) ?? []];
	const id = `${name}-job-${earlier.length}`;
	site.validations.set(name, [...earlier, { id, isExact: noiseMultiplier === undefined }]);
	await site.store.audit.append(dataUsed(dataset, "job", { job: id }));
	if (noiseMultiplier === undefined) return;
	const costs = PARTITIONS.map((partition) => ({
		partition,
		event: gaussian(noiseMultiplier),
		extraDelta: 0,
	}));
	await site.budgets.chargeForGood(name, id, "test", costs, {
		person: dataset.persons && { sitesPerPerson: 1 },
	});
}

beforeAll(async () => {
	await site.start();
	await add("visits", numbers(0));
	await site.spend("visits");
});
afterAll(() => site.end());

it("charges a delivery what its validations have spent, also after a restart and under any name", async () => {
	const path = await add("spring", numbers(100, 200));
	await validate("spring", 4.5);
	await validate("spring");
	const [spent, earlier] = [readSpent("spring"), readSpent("visits")];
	await expect(site.extend("visits", { path })).rejects.toThrow("althing data rm");

	await site.datasets.remove({ name: "spring" });
	const half = await site.write("half.csv", visits(numbers(100)));
	expect((await site.extend("visits", { path: half })).warnings.join()).toContain(
		"count toward budget visits",
	);
	await site.stop();
	await site.start();
	expect([readSpent("visits", 2), readSpent("visits")]).toEqual([expect.closeTo(spent, 10), earlier]);
	expect(await site.spend("visits")).toBe("budget.exceeded");

	const setAside = [{ id: "spring-job-1", dataset: "spring" }];
	const known = { ledger: site.budgets.ledger, knownSince: () => undefined, setAside };
	expect(exactResultsBefore({ spec: { data: { set: "visits" } } }, [], known)).toBe(1);

	// The half that was not delivered keeps its spending too.
	await expect(add("spring", numbers(200))).rejects.toMatchObject(SEVERAL);
	await add("rest", numbers(200));
	expect([accountOf(site.datasets.require("rest")), await site.spend("rest")]).toEqual([
		"visits",
		"budget.exceeded",
	]);
	const rest = await site.extend("visits", { path: site.path("rest.csv") });
	expect(rest.delivery.accounts).toContain(2);
});

it("adds up the validations of two periods and of both together, through two moves", async () => {
	await add("reference", numbers(900));
	for (const [name, rows] of [
		["first", numbers(1000)],
		["second", numbers(1100)],
		["both", numbers(1000, 200)],
	] as const) {
		await add(name, rows);
		await validate(name, 12);
		await validate(name);
		await validate("reference", 12);
		await site.datasets.remove({ name });
	}
	await add("trained", numbers(2000));
	await site.extend("trained", { path: site.path("both.csv") });
	expect(readSpent("trained", 2)).toBeCloseTo(readSpent("reference"), 10);
	expect(listMovedJobs(site.budgets.ledger, "trained")).toHaveLength(3);
});

it("refuses a file of both periods while the budget has no room, and takes it once the limit is raised", async () => {
	await add("full", numbers(3000));
	await site.spend("full");
	await add("autumn", numbers(3100));
	await validate("autumn", 4.5);
	await site.datasets.remove({ name: "autumn" });
	const before = readSpent("full");
	await expect(add("year", numbers(3000, 200))).rejects.toMatchObject({ code: "budget.exceeded" });
	expect([readSpent("full"), site.datasets.latest("autumn")?.name]).toEqual([before, "autumn"]);

	await site.budgets.change({ type: "limits", account: "full", epsilonLimit: 3, deltaLimit: 1e-6 }, "test");
	await add("year", numbers(3000, 200));
	expect(accountOf(site.datasets.require("year"))).toBe("full");
	expect(readSpent("full")).toBeGreaterThan(1.3 * before);
});

it.each<[string, number, (name: string) => unknown]>([
	["queried", 4000, (name) => site.spend(name)],
	[
		"trained-on",
		5000,
		(name) => site.store.audit.append(dataUsed(site.datasets.require(name), "job", { job: "x" })),
	],
	["still-running", 6000, (name) => site.validations.set(name, undefined)],
])("keeps the records of a validated dataset that is also %s", async (name, first, use) => {
	const path = await add(name, numbers(first));
	await validate(name);
	await use(name);
	await site.datasets.remove({ name });
	await expect(site.extend("visits", { path })).rejects.toMatchObject(SEVERAL);
});

it("does not move records from a budget of persons to one of records", async () => {
	const path = await add("persons", numbers(7000), {
		description: { ...VISITS, ignore: undefined, person: "id" },
	});
	await validate("persons", 12);
	await site.datasets.remove({ name: "persons" });
	await expect(site.extend("visits", { path })).rejects.toMatchObject({ code: "budget.unit" });
});

it("counts a job as an ended validation only if it measures a model and cannot be resumed", async () => {
	const schema = schemaOf({ risk: [0.1, 0.9], died: [0, 1] });
	const validation = { kind: "model_performance", score: "risk", outcome: "died" };
	const find = (spec: object | undefined, state: string) =>
		findEndedValidations(
			{
				using: () => ["job"],
				specOf: async () => spec,
				status: async () => ({ state, decision: "accepted" }),
			} as never,
			"later",
		);
	const study = jobOf(schema, { analyses: [validation] });
	expect(await find(study, "completed")).toEqual([{ id: "job", isExact: true }]);
	for (const state of ["proposed", "running", "failed"]) expect(await find(study, state)).toBeUndefined();

	const mixed = jobOf(schema, {
		analyses: [validation, { kind: "glm", family: "binomial", formula: "died ~ risk" }],
	});
	for (const other of [mixed, digitsJob({}), undefined])
		expect(await find(other, "completed")).toBeUndefined();
});
