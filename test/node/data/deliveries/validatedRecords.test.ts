/** Records that were only validated may join another dataset, and everything that they have spent goes with them. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { findEndedValidations } from "#node/analysis/evaluation/endedValidations.ts";
import { isFinal } from "#node/api/jobs/jobEnds.ts";
import { listMovedJobs } from "#node/budget/movedSpending.ts";
import { dataUsed } from "#node/data/auditEntries.ts";
import { accountOf } from "#node/data/registered.ts";
import { exactResultsBefore } from "#node/jobs/runtime/exactResults.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { newestDelivery } from "#src/privacy/budget/deliveries.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { jobOf, schemaOf } from "#test/src/techniques/study/trial/trying.ts";
import { digitsJob } from "#test/src/techniques/training/federation.ts";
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

/** Counts these of the validations toward a dataset's yearly limit. */
function countExact(set: string, dataset: string, ids: readonly string[]): number {
	const setAside = ids.map((id) => ({ id, dataset }));
	const known = { ledger: site.budgets.ledger, knownSince: () => undefined, setAside };
	return exactResultsBefore({ spec: { data: { set } } }, [], known);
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
	const inAll = site.budgets.ledger.totals.spent("organization").epsilon;
	await expect(site.extend("visits", { path })).rejects.toThrow("althing data rm");

	await site.datasets.remove({ name: "spring" });
	const half = await site.write("half.csv", visits(numbers(100)));
	expect((await site.extend("visits", { path: half })).warnings.join()).toContain(
		"count toward budget visits",
	);
	await site.stop();
	await site.start();
	expect([readSpent("visits", 2), readSpent("visits")]).toEqual([expect.closeTo(spent, 10), earlier]);
	expect(site.budgets.ledger.totals.spent("organization").epsilon).toBeCloseTo(inAll, 10);
	expect(await site.spend("visits")).toBe("budget.exceeded");

	expect(countExact("visits", "spring", ["spring-job-1"])).toBe(1);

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

it("does not move charges for one kind of person to a budget for another", async () => {
	const write = (name: string, first: number) => {
		const [header, ...rows] = visits(numbers(first), (row) => row >> 2)
			.trimEnd()
			.split("\n");
		const lines = [`visit,${header}`, ...rows.map((row, at) => `v${first + at},${row}`)];
		return site.write(`${name}.csv`, lines.join("\n"));
	};
	const byPatient = { ...VISITS, ignore: ["visit"], person: "id" };
	await site.add("patients", { path: await write("patients", 8000), description: byPatient });
	const deliver = async (name: string, first: number, description: object) => {
		const path = await write(name, first);
		await site.add(name, { path, description });
		await validate(name, 12);
		await site.datasets.remove({ name });
		return site.extend("patients", { path });
	};

	await expect(deliver("by-visit", 8100, { ...VISITS, person: "visit" })).rejects.toMatchObject({
		code: "budget.unit",
	});
	await deliver("by-patient", 8200, byPatient);
	expect(readSpent("patients")).toBeCloseTo(readSpent("by-patient"), 10);
});

it("keeps counting exact results where they moved, when the name is used again for another dataset", async () => {
	for (const [trained, first] of [
		["wards", 9000],
		["clinics", 9200],
	] as const) {
		await add(trained, numbers(first));
		const path = await site.write(`next-${trained}.csv`, visits(numbers(first + 100)));
		await site.add("next", { path });
		await validate("next");
		await site.datasets.remove({ name: "next" });
		await site.extend(trained, { path });
	}
	expect(countExact("wards", "next", ["next-job-0", "next-job-1"])).toBe(1);
	expect(countExact("clinics", "next", ["next-job-1"])).toBe(1);
});

it("moves an exact validation that a restored node has missed, and was told to count for these records", async () => {
	const { budgets } = site;
	const path = await add("found", numbers(10_000));
	await budgets.openUnclaimed("lost");
	await budgets.missed.attribute(budgets.ledger.unattributed[0]!, "found", "test");
	await site.datasets.remove({ name: "found" });

	site.validations.set("lost", undefined);
	await expect(site.extend("visits", { path })).rejects.toMatchObject(SEVERAL);
	site.validations.set("lost", [{ id: "missed", isExact: true }]);
	await site.extend("visits", { path });
	expect(countExact("visits", "lost", ["missed"])).toBe(1);
});

it("changes no budget if the validations of a delivery do not fit together", async () => {
	await add("tight", numbers(11_000));
	await site.spend("tight");
	for (const [name, first] of [
		["may", 11_100],
		["june", 11_200],
	] as const) {
		await add(name, numbers(first));
		await validate(name, 4.5);
		await site.datasets.remove({ name });
	}
	const { ledger } = site.budgets;
	const describe = () => ({
		left: ledger.totals.remaining("tight", newestDelivery(ledger.account("tight")!)).epsilon,
		charges: ledger.history().length,
		removed: ["may", "june"].map((name) => site.datasets.latest(name)?.name),
	});
	const before = describe();
	const path = await site.write("summer.csv", visits(numbers(11_100, 200)));
	await expect(site.extend("tight", { path })).rejects.toMatchObject({ code: "budget.exceeded" });
	expect(describe()).toEqual(before);

	await site.budgets.change({ type: "limits", account: "tight", epsilonLimit: 3, deltaLimit: 1e-6 }, "test");
	expect((await site.extend("tight", { path })).delivery.accounts).toEqual([2]);
	expect(readSpent("tight", 2)).toBeGreaterThan(1.3 * readSpent("may"));
});

it("moves a charge any number of times", async () => {
	// Each export holds all earlier months. A long ID reaches the ledger's limit on IDs in fewer moves.
	const nameOf = (month: number) => `month-${month}`;
	const job = "j".repeat(180);
	await add(nameOf(0), numbers(12_000));
	site.validations.set(nameOf(0), [{ id: job, isExact: false }]);
	const costs = [{ partition: "train" as const, event: gaussian(12), extraDelta: 0 }];
	await site.budgets.chargeForGood(nameOf(0), job, "test", costs);
	await site.datasets.remove({ name: nameOf(0) });
	for (const month of [1, 2, 3, 4]) {
		await add(nameOf(month), numbers(12_000 + 100 * month));
		await add(`up-to-${month}`, numbers(12_000, 100 * month + 100));
		for (const name of [nameOf(month), `up-to-${month}`]) await site.datasets.remove({ name });
	}
	expect(readSpent(nameOf(4))).toBeCloseTo(readSpent(nameOf(0)), 10);
});

it("counts a job as an ended validation only if it measures a model and cannot be resumed", async () => {
	const schema = schemaOf({ risk: [0.1, 0.9], died: [0, 1] });
	const validation = { kind: "model_performance", score: "risk", outcome: "died" };
	const find = (spec: object | undefined, state: string, decision = "accepted", isRestored = false) =>
		findEndedValidations(
			{
				using: () => ["job"],
				abortable: () => (isRestored || isFinal(state as never) ? [] : ["job"]),
				specOf: async () => spec,
				status: async () => ({ state, decision }),
			} as never,
			"later",
		);
	const study = jobOf(schema, { analyses: [validation] });
	expect(await find(study, "completed")).toEqual([{ id: "job", isExact: true }]);
	for (const state of ["proposed", "running", "failed"]) expect(await find(study, state)).toBeUndefined();
	// A restore marks an unfinished job as failed, and nothing can abort it.
	for (const decision of ["accepted", "pending"])
		expect(await find(study, "failed", decision, true)).toEqual([{ id: "job", isExact: true }]);

	const mixed = jobOf(schema, {
		analyses: [validation, { kind: "glm", family: "binomial", formula: "died ~ risk" }],
	});
	for (const other of [mixed, digitsJob({}), undefined])
		expect(await find(other, "completed")).toBeUndefined();

	// Any member can propose a job on the dataset's name, which reads nothing unless it is accepted and starts.
	for (const spec of [study, mixed]) {
		expect(await find(spec, "rejected", "rejected")).toEqual([]);
		expect(await find(spec, "expired")).toEqual([]);
	}
	expect(await find(mixed, "aborted", "pending")).toEqual([]);
	expect(await find(mixed, "aborted")).toBeUndefined();
});
