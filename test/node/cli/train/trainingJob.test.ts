import { expect, it } from "vitest";
import { constantWarning, qualityWarnings } from "#node/cli/train/baseline.ts";
import { commandWith } from "#node/cli/train/declaring.ts";
import type { RpcClient } from "#node/rpc/client.ts";
import { declarationsOf } from "#node/training/declarations.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";

const description = datasetSchemaShape.parse({
	name: "table",
	label: { kind: "class", column: "y", classes: ["no", "yes"] },
	features: { scale: "symmetric", columns: { age: { kind: "number", bounds: [0, 110] } } },
});

it("warns of a model that predicts one class all over the schema", async () => {
	const warning = (fromAge: number) => {
		const call = async (_: string, { rows }: { rows: [number][] }) => ({
			classes: rows.map(([age]) => (age > fromAge ? "yes" : "no")),
		});
		return constantWarning({ call } as unknown as RpcClient, "job", description);
	};
	expect(await warning(110)).toMatch(/predicts "no" for each of 500/);
	expect(await warning(90)).toBeUndefined();
});

it("does not dismiss a model of a rare class whose probabilities vary", async () => {
	const warning = (outputs: number[][]) =>
		constantWarning(
			{ call: async () => ({ classes: ["no"], outputs }) } as unknown as RpcClient,
			"job",
			description,
		);
	expect(
		await warning([
			[0.998, 0.002],
			[0.8, 0.2],
		]),
	).toMatch(/may still rank/);
	expect(
		await warning([
			[0.95, 0.05],
			[0.94, 0.06],
		]),
	).toMatch(/no better than/);
});

it("probes a model of many classes unless it ranks better than chance", async () => {
	const client = { call: async () => ({ classes: ["a"] }) } as unknown as RpcClient;
	const schema = datasetSchemaShape.parse({
		...description,
		label: { kind: "class", column: "y", classes: ["a", "b", "c"] },
	});
	const lucky = {
		job: "job",
		testRecords: 300,
		accuracy: 0.9,
		accuracyInterval: [0.88, 0.92],
		majorityAccuracy: 0.7,
	} as const;
	expect(await qualityWarnings(client, lucky, schema)).toEqual([expect.stringContaining('predicts "a"')]);
	expect(await qualityWarnings(client, { ...lucky, aucInterval: [0.7, 0.8] }, schema)).toEqual([]);
	expect(await qualityWarnings(client, lucky, description)).toEqual([]);
});

const HEADER = ["age", "a=b", "born", "ward", "y"];

it("reads bounds, dates and quoted categories from flags", () => {
	const flags = {
		label: "y",
		bounds: ["a=b=-1.5,2e3", "born=1920-01-01,2030-12-31"],
		categories: ['ward=east, "a,b"'],
		ignore: ["age"],
	};
	expect(Object.fromEntries(declarationsOf(flags, HEADER))).toEqual({
		"a=b": { kind: "number", bounds: [-1.5, 2000] },
		born: { kind: "date", bounds: ["1920-01-01", "2030-12-31"] },
		ward: { kind: "category", values: ["east", "a,b"] },
		age: { kind: "ignored" },
	});
});

it.each([
	...[
		"age",
		"age=",
		"age=5",
		"age=5,5",
		"age=9,1",
		"age=0,1,2",
		"age=0,1e99",
		"age=MIN,MAX",
		"y=2000-01-01,2001-01-01",
	].map((text) => ({ bounds: [text] })),
	...["y=yes", "ward=a,a", "ward=a,,b", "ward="].map((text) => ({ categories: [text] })),
	{ ignore: ["y"] },
	{ bounds: ["age=0,1"], ignore: ["age"] },
])("refuses the declaration %j", (flags) => {
	expect(() => declarationsOf({ label: "y", ...flags }, HEADER)).toThrow(
		expect.objectContaining({ code: "train.bad_declaration" }),
	);
});

it("names the next command with the schema file in place of the declarations", () => {
	const args = ["train", "Ann's table.csv", "--bounds", "age=0,110", "--ignore=id", "--label", "y"];
	expect(commandWith(args, "/a b/t.yaml")).toMatch(
		/althing train 'Ann'\\''s table.csv' --label y --description '\/a b\/t.yaml'$/,
	);
});
