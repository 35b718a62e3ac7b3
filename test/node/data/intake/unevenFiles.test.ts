/** Files that lack ids, headers or records, and tables that resemble JSON. */
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { lookInto } from "#node/data/describing/fileLook.ts";
import { fileKind } from "#node/data/files/fileKind.ts";
import { SheetTotals } from "#src/data/sheetTotals.ts";
import { Site } from "../deliveries/site.ts";
import { shareReaders } from "../sharedReaders.ts";

shareReaders();

const site = new Site();
beforeAll(() => site.start());
afterAll(() => site.end());

let count = 0;
const file = (text: string) => site.write(`file-${count++}.csv`, text);

async function folder(...texts: string[]): Promise<string> {
	const name = `folder-${count++}`;
	for (const [i, text] of texts.entries()) await site.write(`${name}/${i}.csv`, text);
	return site.path(name);
}

async function add(path: string, description: object): Promise<string> {
	const name = `set-${count++}`;
	await site.datasets.add({ name, path, description: { ...description }, accept: true });
	await vi.waitUntil(() => site.datasets.get(name), { timeout: 100_000 });
	return name;
}

let state = 1;
function below(limit: number): number {
	state = (state * 48_271) % 2_147_483_647;
	return state % limit;
}

type Row = Record<string, string | number>;

/** Returns a schema and new patients. No two calls have an age in common, so their tables cannot match. */
function cohort(rows: number, ignore = ["id"]) {
	const youngest = 100 * count++;
	const patients = Array.from({ length: rows }, (_, i) => ({
		id: `P${youngest}-${i}`,
		"": i,
		age: youngest + below(70),
		sex: "fm"[below(2)]!,
		ward: ["icu", "surgery"][below(2)]!,
	}));
	const columns = {
		age: { kind: "number", bounds: [youngest, youngest + 100] },
		sex: { kind: "category", values: ["f", "m"] },
		ward: { kind: "category", values: ["icu", "surgery"] },
	};
	const schema = { name: "stays", label: { kind: "none" }, features: { scale: "unit", columns } };
	return { patients, schema: { ...schema, ...(ignore.length > 0 && { ignore }) } };
}

const BARE = ["age", "sex", "ward"];
const FULL = ["id", ...BARE];
const csv = (rows: readonly Row[], columns: readonly string[]) =>
	[columns.join(), ...rows.map((row) => columns.map((name) => row[name]).join()), ""].join("\n");

/** Says what became of a delivery. */
async function outcome(name: string, text: string, more = {}): Promise<string> {
	return site.extend(name, { path: await file(text), ...more }).then(
		({ newAccount, warnings }) => (newAccount ? `new budget, warnings: [${warnings}]` : "shared budget"),
		({ code }) => code,
	);
}
const SAFE = /^(?:shared budget|data\.known_records|data\.several_budgets)$/;

describe("known records get no new budget", () => {
	it("with their ids, or without the column", async () => {
		const { patients, schema } = cohort(600);
		const name = await add(await file(csv(patients, FULL)), schema);
		expect(await outcome(name, csv(patients.slice(300), FULL))).toBe("data.known_records");
		expect(await outcome(name, csv(patients.slice(300), BARE))).toBe("shared budget");
	});

	it.each([
		["are blank", FULL, ["id"], FULL],
		["were row names", ["", ...BARE], [], BARE],
	])("if the ids %s, unless the operator gives a reason", async (_, before, ignore, after) => {
		const { patients, schema } = cohort(600, ignore);
		const name = await add(await file(csv(patients, before)), schema);
		const blanked = patients.slice(300).map((row) => ({ ...row, id: "" }));
		expect(await outcome(name, csv(blanked, after))).toBe("data.known_records");
		expect(await outcome(name, csv(blanked, after), { reason: "another ward" })).toMatch(/^new budget/);
	});

	it("as a new dataset without ids, unless the operator chooses one", async () => {
		const { patients, schema } = cohort(900);
		const first = await add(await file(csv(patients.slice(0, 600), FULL)), schema);
		const { ignore, ...description } = schema;
		const name = await add(await file(csv(patients.slice(300, 600), BARE)), description);
		expect(site.datasets.require(name).account).toBe(first);
		expect(await warningsOf(name)).toMatch(/may have records of .* not all of them could be compared/);

		const path = await file(csv(patients.slice(600), BARE));
		await site.datasets.add({ name: "own", path, description, budgetOf: "own", reason: "another ward" });
		await vi.waitUntil(() => site.datasets.get("own"), { timeout: 100_000 });
		expect(site.datasets.require("own").account).toBeUndefined();
	});

	it("as a delivery to another dataset, without ids", async () => {
		const [known, other] = [cohort(600), cohort(600)];
		await add(await file(csv(known.patients, FULL)), known.schema);
		const name = await add(await file(csv(other.patients, FULL)), other.schema);
		expect(await outcome(name, csv(known.patients.slice(300), BARE))).toBe("data.several_budgets");
	});

	it("if the earlier delivery is the one without ids", async () => {
		const { patients, schema } = cohort(900);
		const name = await add(await file(csv(patients.slice(0, 300), FULL)), schema);
		await site.extend(name, { path: await file(csv(patients.slice(300), BARE)) });
		expect(await outcome(name, csv(patients.slice(600), FULL))).toMatch(SAFE);
	});

	it("if a row number remains", async () => {
		const { patients, schema } = cohort(600, ["id", "index"]);
		const numbered = (rows: readonly Row[]) => rows.map((row, index) => ({ ...row, index }));
		const name = await add(await file(csv(numbered(patients), ["index", ...FULL])), schema);
		expect(await outcome(name, csv(numbered(patients.slice(300)), ["index", ...BARE]))).toMatch(SAFE);
	});

	it("as a correction of another delivery, without ids", async () => {
		const { patients, schema } = cohort(900);
		const name = await add(await file(csv(patients.slice(0, 600), FULL)), schema);
		await site.extend(name, { path: await file(csv(patients.slice(600), FULL)) });
		const path = await file(csv(patients.slice(300), BARE));
		const { delivery } = await site.extend(name, { path, replace: { first: 2, last: 2 } });
		expect(delivery.accounts).toContain(1);
	});
});

describe("a table is no JSON", () => {
	it.each([
		[
			"GUIDs in braces",
			"{3F2504E0-4F89-41D3-9A0C-0305E82C3301},41,icu\n{3F2504E0-4F89-41D3-9A0C-0305E82C3302},52,icu\n",
		],
		["names in braces", "{id},{age}\n1,41\n2,52\n"],
		["a name in double brackets", "[[id]],age\n1,41\n2,52\n"],
		["lists in the first column", '#codes\tage\n[{"icd": "I10"}]\t41\n[]\t52\n'],
		["a long first cell", `#note\tage\n{"text": "${"x".repeat(5000)}"}\t41\n`],
		["two JSON columns and pipes", '#in|age|out\n{"a": 1}|41|{"b": 2}\n'],
	])("with %s", async (_, text) => {
		expect((await fileKind(await file(text))).kind).toBe("text");
	});

	it("and registers with braces in its header", async () => {
		const { patients, schema } = cohort(50, ["{id}"]);
		await add(await file(csv(patients, FULL).replace("id", "{id}")), schema);
	});
});

describe("a folder whose second file has no header quotes no record", () => {
	const names = (first: number) =>
		Array.from(
			{ length: 40 },
			(_, i) => `Surname${"abcdefghij"[i % 10]}${first + i},${i % 2 ? "f" : "m"},icu\n`,
		).join("");
	const made = () => folder(`name,sex,ward\n${names(0)}`, `Zabrinski,x,psychiatry\n${names(40)}`);
	const told = (result: Promise<unknown>) => result.then(JSON.stringify, (error) => error.message);

	it("when it is described", async () => {
		expect(await told(lookInto({ path: await made() }).then(({ warnings }) => warnings))).not.toContain(
			"Zabrinski",
		);
	});

	it("when it is added", async () => {
		const { schema } = cohort(0, ["name"]);
		const { age, ...columns } = schema.features.columns;
		const added = add(await made(), { ...schema, features: { scale: "unit", columns } });
		expect(await told(added)).not.toContain("Zabrinski");
	});
});

it("keeps a record whose serial number counts the rows above it", () => {
	const totals = new SheetTotals([]);
	totals.addFormula(5, 0, { text: "COUNTA(B$1:B4)" });
	expect(totals.endRow(5)).toBe(false);
});

const warningsOf = async (name: string) =>
	((await site.datasets.show({ name }, { caller: { role: "admin" } } as never)).warnings ?? []).join("\n");

/** Patients whose measurements tell them apart. */
function measured(rows: number) {
	const { patients, schema } = cohort(rows);
	const columns = { ...schema.features.columns, crp: { kind: "number", bounds: [0, 1e4] } };
	return {
		patients: patients.map((row) => ({ ...row, crp: below(1e6) / 100 })),
		schema: { ...schema, features: { scale: "unit", columns } },
	};
}

describe("distinctive records", () => {
	const [full, bare] = [
		[...FULL, "crp"],
		[...BARE, "crp"],
	];

	it("are recognized in a delivery with blank ids", async () => {
		const { patients, schema } = measured(600);
		const name = await add(await file(csv(patients, full)), schema);
		const blanked = patients.slice(300).map((row) => ({ ...row, id: "" }));
		expect(await outcome(name, csv(blanked, full))).toBe("data.known_records");
	});

	it("are recognized in a new dataset without ids", async () => {
		const { patients, schema } = measured(600);
		const first = await add(await file(csv(patients, full)), schema);
		const { ignore, ...rest } = schema;
		const name = await add(await folder(csv(patients.slice(300), bare)), rest);
		expect(site.datasets.require(name).account).toBe(first);
	});

	it.each([
		["with ids", full],
		["without ids", bare],
	])("get a warning if a folder has them again %s", async (_, columns) => {
		const { patients, schema } = measured(600);
		const name = await add(await folder(csv(patients, full), csv(patients, columns)), {
			...schema,
			person: false,
		});
		expect(await warningsOf(name)).toMatch(/1\.csv has .*600/);
	});
});

it("one record in a file of its own does not reorder the features of the others", async () => {
	const schema = {
		name: "counted",
		label: { kind: "none" },
		features: { count: 2, bounds: [0, 100], scale: "unit" },
	};
	const others = `a,b\n${"10,90\n".repeat(50)}`;
	const rowsIn = async (...texts: string[]) => {
		const { features } = await site.datasets.records(await add(await folder(...texts), schema));
		return [...features.slice(-2)];
	};
	expect(await rowsIn("a,b\n50,50\n", others)).toEqual(await rowsIn(others));
	await expect(rowsIn("b,a\n50,50\n", others)).rejects.toThrow(/in a different position/);
});

describe("a row that is no record gets a warning", () => {
	const missing = { missing: 0 };
	const schema = {
		name: "costs",
		label: { kind: "none" },
		features: {
			scale: "unit",
			columns: {
				age: { kind: "number", bounds: [0, 110], ...missing },
				cost: { kind: "number", bounds: [0, 1e4], ...missing },
			},
		},
		ignore: ["id"],
	};
	const table = () => {
		const costs = Array.from({ length: 200 }, () => below(9000));
		const rows = costs.map((cost) => `C${count++},${below(90)},${cost}\n`);
		return { rows, total: `Total,,${costs.reduce((sum, cost) => sum + cost)}\n` };
	};
	const text = (...rows: string[]) => `id,age,cost\n${rows.join("")}`;

	it("a total and a note in a file, a folder and a delivery", async () => {
		const made = ({ rows, total } = table()) => text(...rows, total, "Source: registry,,\n");
		const both = /like totals.*line 202.*like notes.*line 203/s;
		expect(await warningsOf(await add(await folder(text(...table().rows), made()), schema))).toMatch(both);
		const name = await add(await file(made()), schema);
		expect(await warningsOf(name)).toMatch(both);
		expect((await site.extend(name, { path: await file(made()) })).warnings.join()).toMatch(both);
		const { warnings = [], summary } = await site.datasets.show({ name }, {
			caller: { role: "auditor" },
		} as never);
		expect([summary, warnings.filter((one) => /line/.test(one))]).toEqual([undefined, []]);
	});

	it("with its kind", async () => {
		const { rows, total } = table();
		const name = await add(await file(text(...rows, total)), schema);
		const { summary, warnings } = await site.datasets.show({ name }, { caller: { role: "admin" } } as never);
		expect(summary?.rowWarnings).toEqual([{ kind: "totals", message: warnings!.at(-1) }]);
	});

	it("a note below the header", async () => {
		const name = await add(await file(text("Provisional figures,,\n", ...table().rows)), schema);
		expect(await warningsOf(name)).toMatch(/line 2\b/);
	});

	it("notes in a file of their own", async () => {
		const name = await add(await folder(text(...table().rows), text("Source: registry,,\n")), schema);
		expect(await warningsOf(name)).toMatch(/like notes/);
	});
});
