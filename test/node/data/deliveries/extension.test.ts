import { rm, utimes } from "node:fs/promises";
import { DuckDBInstance } from "@duckdb/node-api";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { RegisteredDataset } from "#node/data/datasets.ts";
import { joined } from "#node/data/deliveries/joined.ts";
import { minPublicSize, publicSizes } from "#node/data/publicSize.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { VALUE_STEPS } from "#src/privacy/kernel/cells.ts";
import { mockBucket } from "../s3/mockBucket.ts";
import { Site } from "./site.ts";
import { numbers, PLAIN, VISITS, visits } from "./visits.ts";

const site = new Site();
beforeAll(() => site.start());
afterAll(() => site.end());

const SPENT = "budget.exceeded";
const slow = { tags: ["slow"], timeout: 120_000 };
const one = (first: number) => ({ first, last: first });
const codeOf = (attempt: Promise<unknown>) =>
	attempt.then(
		() => "accepted",
		(error) => error.code,
	);
const dealingOf = (name: string) => site.budgets.ledger.registration(name)!.dealing;

async function count(dataset: string | RegisteredDataset, where: object[] = []): Promise<number> {
	const query = { kind: "count", where, privacy: { epsilon: 1 } };
	return (
		(await site.datasets.streams.sums(site.datasets.source(dataset), query as never)).totals[0]! / VALUE_STEPS
	);
}

/** Registers a folder whose first delivery is spent, and whose second is not. */
async function grown(name: string, firstRow: number): Promise<void> {
	await site.write(`${name}/1.csv`, visits(numbers(firstRow)));
	await site.add(name);
	await site.spend(name);
	await site.write(`${name}/2.csv`, visits(numbers(firstRow + 100)));
	expect(await site.extend(name)).toMatchObject({ change: "added", newAccount: true, files: 1, rows: 100 });
}

describe("budgets follow the records", slow, () => {
	it("gives new records a budget, and spent ones none", async () => {
		await grown("a", 0);
		expect(await codeOf(site.extend("a"))).toBe("data.nothing_new");
		expect([await site.spend("a"), await site.spend("a")]).toEqual([[2, 2], SPENT]);
	});

	it("leaves out a delivery whose budget an accepted job needs", async () => {
		await site.write("held/1.csv", visits(numbers(5000)));
		await site.add("held");
		await site.write("held/2.csv", visits(numbers(5100)));
		await site.extend("held");
		const costs = [{ partition: "train", event: gaussian(4.5), extraDelta: 0, deliveries: [1] }] as const;

		expect(await site.spend("held", [{ jobId: "job", dataset: "held", analyst: "ann", costs }])).toEqual([
			2, 2,
		]);
	});

	it("refuses known records, and lets the operator overrule only an estimate", async () => {
		const deliver = async (rows: number[], reason?: string) =>
			codeOf(site.extend("a", { path: await site.write("again.csv", visits(rows)), reason }));
		expect(await deliver(numbers(100).reverse(), "they are new")).toBe("data.known_records");
		expect(await deliver(numbers(0, 200), "they are new")).toBe("data.known_records");
		expect(await deliver(numbers(150))).toBe("data.known_records");
		await site.add("other", { path: await site.write("other.csv", visits(numbers(900))) });
		expect(await deliver(numbers(900), "they are new")).toBe("data.several_budgets");
		expect(await deliver(numbers(150), "they are new")).toBe("accepted");
		const [entry] = await site.store.audit.latest(1, { types: ["data.extended"] });
		expect(entry!.facts).toMatchObject({ deliveries: one(3), accounts: [3], reason: "they are new" });
	});

	it("resets nothing under another name, or after removal", async () => {
		await grown("b", 1000);
		await site.add("b-second", { path: site.path("b/2.csv") });
		await site.spend("b");
		await site.add("b-all", { path: site.path("b") });
		await site.datasets.remove({ name: "b" });
		await site.add("b", { path: site.path("b/1.csv") });
		expect(await site.extend("b", { path: site.path("b") })).toMatchObject({ newAccount: false });
		for (const name of ["b", "b-second", "b-all"]) expect(await site.spend(name)).toBe(SPENT);
		await site.write("b/3.csv", visits(numbers(1200)));
		await site.extend("b");
		expect(await site.spend("b")).toEqual([3, 3]);
		expect((await site.extend("b-all")).delivery.accounts).toEqual([3]);
		expect(await site.spend("b-all")).toBe(SPENT);
	});

	it("keeps the account of compacted and corrected files", async () => {
		await grown("c", 2000);
		const dealing = dealingOf("c");
		const engine = await DuckDBInstance.create();
		await (await engine.connect()).run(
			`COPY (FROM read_csv('${site.path("c/1.csv")}', types = {ill: 'VARCHAR'}) ORDER BY x) TO '${site.path("c/1.parquet")}'`,
		);
		engine.closeSync();
		await rm(site.path("c/1.csv"));
		expect(await codeOf(count("c"))).toBe("data.changed");
		expect(await site.extend("c")).toMatchObject({
			change: "compacted",
			delivery: { ...one(1), accounts: [1] },
		});
		expect([await count("c"), dealingOf("c")]).toEqual([200, dealing]);

		await site.write("c/2.csv", visits(numbers(2100, 110)));
		expect(await codeOf(site.extend("c"))).toBe("data.changed");
		expect(await codeOf(site.extend("c", { replace: one(3) }))).toBe("data.no_delivery");
		expect(await site.extend("c", { replace: one(2) })).toMatchObject({
			change: "corrected",
			delivery: { accounts: [2] },
		});
		expect(dealingOf("c")).not.toBe(dealing);

		const path = await site.write("c-all.csv", visits(numbers(2000, 210)));
		expect(await site.extend("c", { path, replace: { first: 1, last: 2 } })).toMatchObject({
			change: "compacted",
			delivery: { accounts: [1, 2] },
		});
		expect([await count("c"), await site.spend("c")]).toEqual([210, SPENT]);
		expect(await codeOf(site.extend("c", { path, replace: one(2) }))).toBe("data.no_delivery");
	});
});

describe("budgets follow the person", slow, () => {
	const persons = () => site.datasets.show({ name: "p" }).then((shown) => shown.persons);

	it("opens an account only for a delivery without a single returning person", async () => {
		await site.write("p/1.csv", visits(numbers(3000)));
		await site.add("p", { description: { ...PLAIN, person: "id" } });
		await site.spend("p");
		await site.write(
			"p/2.csv",
			visits(numbers(3100), (row) => row - 1),
		);
		expect(await codeOf(site.extend("p", { disjoint: true }))).toBe("data.not_disjoint");
		expect(await site.extend("p")).toMatchObject({ newAccount: false });
		expect([await persons(), await site.spend("p")]).toEqual([199, SPENT]);
		await site.write("p/3.csv", visits(numbers(3200)));
		expect(await site.extend("p", { disjoint: true })).toMatchObject({ newAccount: true });
		expect([await persons(), await site.spend("p")]).toEqual([299, [3, 3]]);
		await site.datasets.parts("p");
	});

	it("remembers a person whom a correction removed, and notices one whom it adds", slow, async () => {
		await site.write("p/3.csv", visits(numbers(3201, 99)));
		expect((await site.extend("p", { replace: one(3) })).delivery.accounts).toEqual([2]);
		await site.write(
			"p/4.csv",
			visits(numbers(3300), (row) => (row === 3300 ? 3200 : row)),
		);
		expect(await codeOf(site.extend("p", { disjoint: true }))).toBe("data.not_disjoint");
		expect((await site.extend("p")).delivery.accounts).toEqual([1, 2]);
		const correct = async (added: number) => {
			await site.write(
				"p/1.csv",
				visits(numbers(3000), (row) => (row === 3000 ? added : row)),
			);
			return site.extend("p", { replace: one(1) });
		};
		expect(await codeOf(correct(3250))).toBe("data.not_disjoint");
		expect((await correct(3350)).delivery.accounts).toEqual([1]);
		expect(await persons()).toBe(397);
	});
});

describe("reading", slow, () => {
	it("keeps each record on its side whichever deliveries are read, identical rows included", async () => {
		const repeated = (first: number) =>
			visits([...numbers(first, 200), ...numbers(0, 150).map((i) => 4000 + (i % 5))]);
		await site.add("s", { path: await site.write("s1.csv", repeated(4100)) });
		await site.extend("s", { path: await site.write("s2.csv", repeated(4300)), reason: "common rows" });
		await site.extend("s", {
			path: await site.write("s3.csv", visits(numbers(4000, 50))),
			reason: "common rows",
		});
		const whole = site.datasets.require("s");
		const testSet = async (dataset: RegisteredDataset) => [
			...(await site.datasets.parts(dataset)).heldOut.features,
		];
		const apart: number[] = [];
		for (const delivery of whole.deliveries!) apart.push(...(await testSet(joined(whole, [delivery]))));
		expect(await testSet(whole)).toEqual(apart);
	});

	it(
		"reads each delivery in its own notation, with the partition columns of the registered folder",
		slow,
		async () => {
			const columns = { ...VISITS.features.columns, month: { kind: "number", bounds: [1, 12] } };
			await site.write("m/month=1/0.csv", visits(numbers(5000)));
			await site.add("m", { description: { ...VISITS, features: { scale: "unit", columns } } });
			await site.write("m/month=2/0.csv", "id;x;y;ill\nq;1,5;2,25;no\nr;1,5;3,25;yes\n");
			await site.write("m/month=3/0.csv", visits(numbers(5100)));
			expect(await site.extend("m", { path: site.path("m/month=2") })).toMatchObject({ rows: 2 });
			await utimes(site.path("m/month=2/0.csv"), 1, 1);
			expect(
				await count("m", [
					{ column: "month", equals: 2 },
					{ column: "x", equals: 1.5 },
				]),
			).toBe(2);
			const path = await site.write("bare.csv", "id,x,y,ill\ns,1,2,no\n");
			expect(await codeOf(site.extend("m", { path }))).toBe("data.wrong_columns");
		},
	);

	it("adds up capacities, carries a declared one over, and streams what outgrows memory", slow, async () => {
		await site.add("k", { path: await site.write("k1.csv", visits(numbers(6000))), capacity: 200 });
		expect(await codeOf(site.extend("k"))).toBe("data.nothing_new");
		const path = await site.write("k2.csv", visits(numbers(10_000, 2500)));
		expect(await codeOf(site.extend("k", { path }))).toBe("data.over_capacity");
		await site.extend("k", { path, capacity: 4_999_800 });
		const whole = site.datasets.require("k");
		expect(publicSizes(whole)).toEqual({ trainingRows: 4_000_000, heldOutRows: 1_000_000 });
		expect([minPublicSize(whole), whole.streamed?.kind, await count(whole)]).toEqual([5e6, "folder", 2600]);
		// The table of occurrences is full by now.
		await site.extend("k", { path: await site.write("k3.csv", visits(Array(90).fill(6500))) });
		expect([0, 90]).toContain(site.datasets.require("k").deliveries![2]!.heldOutRows);
	});

	it("adds one of two deliveries that are read at once", slow, async () => {
		const path = await site.write("k4.csv", visits(numbers(6600)));
		const codes = await Promise.all([0, 1].map(() => codeOf(site.extend("k", { path }))));
		expect(codes.sort()).toEqual(["accepted", "data.changed"]);
	});
});

it("pins a job's deliveries across an extension and a restart, until they are replaced", slow, async () => {
	await grown("j", 7000);
	const whole = site.datasets.require("j");
	await site.datasets.deliveries.pin("late", joined(whole, whole.deliveries!.slice(1)));
	await site.datasets.deliveries.pin("both", whole);
	await site.write("j/3.csv", visits(numbers(7200)));
	await site.extend("j");
	const shown = await site.datasets.show({ name: "j" });
	await site.stop();
	await site.start();
	expect(await site.datasets.show({ name: "j" })).toEqual(shown);
	const read = async (job: string) => {
		const dataset = site.datasets.get("j", job)!;
		return [await count(dataset), dataset.deliveryAccounts];
	};
	expect([await read("before it grew"), await read("both")]).toEqual([
		[100, [1]],
		[200, [1, 2]],
	]);
	await site.write("j/1.csv", visits(numbers(7000, 99)));
	await site.extend("j", { replace: one(1) });
	for (const job of ["before it grew", "both"]) expect(await codeOf(read(job))).toBe("data.changed");
	expect(await read("late")).toEqual([100, [2]]);
	await site.datasets.remove({ name: "j" });
	await site.add("j");
	for (const job of ["before it grew", "late"]) expect(await codeOf(read(job))).toBe("data.changed");
});

it("takes new and rewritten objects of a folder on S3", slow, async () => {
	const { objects, folder } = await mockBucket({ "visits/1.csv": visits(numbers(8000)) });
	await site.add("lake", { path: folder.path, credentials: folder.credentialsFile });
	objects["visits/2.csv"] = visits(numbers(8100));
	expect(await site.extend("lake")).toMatchObject({ change: "added", rows: 100 });
	objects["visits/1.csv"] = visits(numbers(8000, 99));
	expect(await codeOf(site.extend("lake"))).toBe("data.changed");
	objects["visits/1.csv"] = visits(numbers(8000).reverse());
	expect(await site.extend("lake")).toMatchObject({ change: "compacted" });
	await site.extend("lake", { path: await site.write("local.csv", visits(numbers(8200))) });
	expect(await count("lake")).toBe(300);
});
