/** Which names of categories a member shares in a training without noise. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { listNamedCategories } from "#node/jobs/status/fileNotices.ts";
import { requireOwnNames } from "#node/models/categoryNames.ts";
import { deliverFile } from "#node/training/again/delivery.ts";
import { FileApprovals } from "#node/training/agree/fileApprovals.ts";
import { findUnlistedCategories } from "#node/training/match/unlistedCategories.ts";
import { buildNamedFile } from "#node/training/member/ownFile.ts";
import { selectSharedNames } from "#node/training/member/sharedNames.ts";
import { JointRuns } from "#node/training/runs/runs.ts";
import { TASKS } from "#node/training/runs/tasks.ts";
import { acceptanceFactsSchema } from "#protocols/agreement/index.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed, disclosureOf } from "#src/catalog/techniques.ts";
import type { Mapping } from "#src/data/mapping/keys.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { Site } from "../../data/deliveries/site.ts";

const folder = await mkdtemp(join(tmpdir(), "althing-names-"));
afterAll(() => rm(folder, { recursive: true }));

function buildSchema(person?: string) {
	const columns = {
		sex: { kind: "category", values: ["f", "m"] },
		ward: { kind: "category", values: ["east"], codes: true },
	};
	const label = { kind: "class", column: "ill", classes: ["no", "yes"] };
	return datasetSchemaShape.parse({ name: "set", label, person, features: { scale: "unit", columns } });
}

const repeat = (ward: string, rows: number) =>
	Array.from({ length: rows }, (_, row) => `${ward}${row},x,${ward},no`);

async function find(lines: readonly string[], mapping: Mapping = {}, person?: string) {
	const path = join(folder, "own.csv");
	await writeFile(path, `id,sex,unit,ill\n${lines.join("\n")}\n`);
	const [schema, mapped] = [buildSchema(person), { ward: "unit", ...mapping }];
	const file = buildNamedFile({ path }, schema, mapped);
	const found = await findUnlistedCategories({ file, schema, mapping: mapped, minHolders: 10 });
	return found.map(({ column, text, holders }) => `${column} ${text} ${holders}`);
}

describe("a file's unlisted categories", () => {
	it("need the smallest cell, anywhere in the file, and are neither listed nor missing", async () => {
		const others = [...repeat("EAST", 20_000), ...repeat("NA", 10), ...repeat("", 10)];
		expect(await find([...others, ...repeat("rare", 9), ...repeat("west", 10)])).toEqual(["ward west 10"]);
	});

	it("are named as the mapping reads them", async () => {
		const ward = { column: "unit", values: { O: "east", W: "west" }, missingValues: ["closed"] };
		const lines = ["O", "W", "closed"].flatMap((text) => repeat(text, 10));
		expect(await find(lines, { ward })).toEqual(["ward west 10"]);
	});

	it("are not read from a column of identifiers", async () => {
		const visits = Array.from({ length: 10 }, () => "P-4711,x,east,no");
		expect(await find(visits, { ward: "id" })).toEqual([]);
	});

	it("count persons if the schema names them", async () => {
		const lines = [...repeat("west", 10), ...repeat("rare", 9), ...repeat("rare", 9), "RARE1,x,rare,no"];
		expect(await find(lines, {}, "id")).toEqual(["ward west 10"]);
	});
});

describe("an acceptance", () => {
	const resolve = (job: object) => {
		const common = { name: "ill", technique: "federated_learning", data: { set: "set" } };
		return resolveSpecification(asProposed(checkAnyJob({ ...common, ...job })), buildSchema());
	};
	const exact = resolve({
		model: { kind: "boosted_splines" },
		privacy: { mechanism: "none" },
		smallestCell: 20,
	});
	const hold = (text: string, holders: number, column = "ward") => ({ column, text, holders });

	it("names only what the job's statement covers, in an order that hides the counts", () => {
		const held = [
			hold("west", 90),
			hold("south", 20),
			hold("rare", 19),
			hold("x", 90, "sex"),
			hold("a\nb", 90),
		];
		expect(selectSharedNames(exact, held)).toEqual([{ column: 1, values: ["south", "west"] }]);
		expect(disclosureOf(exact).items.find(({ id }) => id === "category_names")?.what).toContain(
			"at least 20",
		);

		const other = { ...exact, model: { kind: "additive" } } as never;
		expect(selectSharedNames(other, held)).toBeUndefined();
		expect(listNamedCategories(other, { namedCategories: [{ column: 1, values: ["west"] }] })).toEqual([]);
	});

	it("does not add up the counts of deliveries", () => {
		expect(selectSharedNames(exact, [hold("west", 15), hold("west", 12)])).toBeUndefined();
	});

	it("names nothing of a file that was replaced", async () => {
		const site = new Site();
		await site.start();
		onTestFinished(() => site.end());
		const write = async (name: string, ward: string) => {
			await writeFile(site.path(name), ["sex,ward,ill", ...Array(20).fill(`f,${ward},no`)].join("\n"));
			return site.path(name);
		};
		await site.add("set", { path: await write("first.csv", "west"), description: buildSchema() });

		const runs = await JointRuns.open({
			collection: () => ({ list: async () => [], put: async () => {} }),
		} as never);
		await runs.put({ dataset: "set", isExact: true, sharedNames: [hold("west", 20)] } as never);
		const run = (task: keyof typeof TASKS, input: never) => TASKS[task](input);
		const parts = { datasets: site.datasets, runs, run, rules: () => undefined } as never;
		const deliver = async (name: string, ward: string) => {
			// With a mapping of its own, a file is read as it is, although its ward is new.
			const file = { path: await write(name, ward), mapping: {} };
			await deliverFile(parts, "set", file, ["ill"], undefined as never);
			const datasets = { get: (set: string) => site.datasets.get(set) };
			return new FileApprovals({ runs, datasets } as never).nameCategories({ spec: exact } as never);
		};

		expect(await deliver("second.csv", "hospice")).toEqual([{ column: 1, values: ["hospice", "west"] }]);
		expect(await deliver("second.csv", "south")).toEqual([{ column: 1, values: ["south", "west"] }]);
		expect(await deliver("first.csv", "east")).toEqual([{ column: 1, values: ["south"] }]);
	});

	it("keeps the most frequent names that members accept", () => {
		const held = Array.from({ length: 2000 }, (_, i) => hold(`ward ${1000 + i}`, 20 + i));
		const { values } = selectSharedNames(exact, held)![0]!;
		expect(values.at(-1)).toBe("ward 2999");

		const accepts = (values: string[]) =>
			acceptanceFactsSchema.safeParse({ namedCategories: [{ column: 1, values }] }).success;
		expect([values, [...values, "ward 1000"], ["\u001b[2J"]].map(accepts)).toEqual([true, false, false]);
	});

	it("of another member names nothing outside the columns with codes", () => {
		const namedCategories = [0, 1, 7].map((column) => ({ column, values: ["west"] }));
		expect(listNamedCategories(exact, { namedCategories })).toEqual([{ column: "ward", values: ["west"] }]);
	});
});

it("only an admin exports the organization's own names", () => {
	expect(() => requireOwnNames("admin")).not.toThrow();
	expect(() => requireOwnNames("data_scientist")).toThrow(expect.objectContaining({ code: "rpc.forbidden" }));
});
