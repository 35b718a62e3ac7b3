/** `model.validate` on a node's real datasets and threads, with models whose predictions are known. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { evaluateFit } from "#node/analysis/evaluation/fitEvaluation.ts";
import { validate } from "#node/analysis/evaluation/validation.ts";
import type { CallContext } from "#node/api/call.ts";
import { type ValidationRequest, validation } from "#node/api/jobs/validation.ts";
import { formatValidation } from "#node/cli/models/validation.ts";
import type { FoundFit } from "#node/models/fits/studyFits.ts";
import { trainTrees } from "#src/analysis/simulation/trees.ts";
import { bucketOfText } from "#src/data/features/buckets.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { parameterCount } from "#src/learning/model.ts";
import type { PortableModel } from "#src/techniques/evaluation/predictor.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { predict } from "#src/techniques/trees/model/treeModel.ts";
import { EXPECTED, fitAll, predictBoth, ROWS, SCHEMA } from "#test/src/techniques/study/models/rotterdam.ts";
import { digitsJob } from "#test/src/techniques/training/federation.ts";
import { PRIVATE, treeJob } from "#test/src/techniques/trees/training/treeJobs.ts";
import { dealt } from "#testnet/simulate/generatedTables.ts";
import { Site } from "../../data/deliveries/site.ts";
import { numbers, PLAIN, VISITS, visits } from "../../data/deliveries/visits.ts";
import {
	addTiny,
	COLORS,
	IMAGE_MODEL,
	plainPng,
	TEXT_MODEL,
	writeFiles,
} from "../../encoders/tinyEncoders.ts";

const site = new Site();
beforeAll(() => site.start());
afterAll(() => site.end());

const as = (role: string) => ({ caller: { role, tokenName: "ada" } }) as CallContext;
const warn = (text: string) => ({ code: expect.any(String), message: expect.stringContaining(text) });
type Asked = Omit<ValidationRequest, "job">;

/** Returns a logistic regression whose first weights are these, and whose other parameters are 0. */
function buildLogisticModel(set: string, schema: object, weights = [1]) {
	const spec = digitsJob({
		data: { set, description: datasetSchemaShape.parse(schema) },
		model: { kind: "logistic_regression" },
	});
	const parameters = new Float32Array(parameterCount(modelOf(spec)));
	parameters.set(weights);
	return { spec, parameters };
}

/** Validates the model `m-r1`. The others are there to be compared with. */
function withModels(byId: Record<string, PortableModel>, listLearnedBuckets?: () => Promise<number[][]>) {
	const createdAt = new Date().toISOString();
	const findKept = async (id: string) => ({
		record: { id, createdAt },
		spec: byId[id]!.spec,
		model: { portable: async () => byId[id], listLearnedBuckets },
	});
	return async (asked: Asked, role = "admin") =>
		validation.parse(
			await validate({ job: "m-r1", ...asked }, as(role), {
				audit: site.store.audit,
				datasets: site.datasets,
				models: { findKept } as never,
			}),
		);
}

function withLogisticModel(set: string, schema: object, weights = [1]) {
	return withModels({ "m-r1": buildLogisticModel(set, schema, weights) });
}

/** Appends a column to a table. */
function addColumn(text: string, name: string, write: (cells: string[], row: number) => unknown): string {
	const [header, ...lines] = text.trim().split("\n");
	const rows = lines.map((line, row) => `${line},${write(line.split(","), row)}`);
	return `${[`${header},${name}`, ...rows].join("\n")}\n`;
}

/** The mean of the model's predictions, which are the logistic function of x / 1000. */
function predictMean(text: string): number {
	const lines = text.trim().split("\n").slice(1);
	return (
		lines.reduce((sum, line) => sum + 1 / (1 + Math.exp(-Number(line.split(",")[1]) / 1000)), 0) /
		lines.length
	);
}

describe("a trained model", () => {
	let run: ReturnType<typeof withLogisticModel>;
	const onText = async (text: string, asked: Asked = {}) =>
		run({ path: await site.write("new.csv", text), ...asked });
	beforeAll(async () => {
		await site.add("visits", { path: await site.write("visits.csv", visits(numbers(0, 500))) });
		run = withLogisticModel("visits", VISITS);
	});

	it("is measured on every row of a file, which can then be delivered", async () => {
		const text = visits(numbers(500, 300));
		const accounts = site.budgets.ledger.accounts().length;
		const found = await onText(text, { by: { column: "x", edges: [0, 300, 600] }, thresholds: [0.6, 0.55] });
		expect(found).toMatchObject({ rows: 300, records: 300, events: 150, positiveClass: "yes", warnings: [] });
		expect(found.measures.meanPredicted!.value).toBeCloseTo(predictMean(text), 6);
		expect(found.thresholds!.map(({ threshold }) => threshold)).toEqual([0.55, 0.6]);
		expect(found.groups![0]!.records + found.groups![1]!.records + found.ungrouped!).toBe(300);
		expect(formatValidation(found, { colors: { bold: String } } as never)).toMatch(
			/on all 300 rows, of which 150[\s\S]*AUC.*\ncalibration intercept[\s\S]*Decision curve[\s\S]*x 300 to 600/,
		);
		expect([site.budgets.ledger.accounts().length, (await site.datasets.list()).length]).toEqual([
			accounts,
			1,
		]);

		// The model has not seen a later delivery.
		await site.extend("visits", { path: await site.write("spring.csv", text) });
		expect((await onText(text)).overlapsTraining).toBe(false);
	});

	it("warns of training rows, also if they are few or the file has another column", async () => {
		const few = await onText(visits([...numbers(480, 20), ...numbers(1000, 280)]));
		expect(few.warnings).toEqual([warn("has about 20 of the rows")]);

		const lines = visits(numbers(0, 300)).trim().split("\n");
		const wards = lines.map((line, row) => `${line},${row === 0 ? "ward" : ["10", "9", "NA"][row % 3]}`);
		const found = await onText(wards.join("\n"), { by: "ward" });
		expect(found).toMatchObject({
			overlapsTraining: true,
			groups: [
				{ name: "ward = 9", records: 100 },
				{ name: "ward = 10", records: 100 },
			],
			ungrouped: 100,
		});
		await expect(onText(lines.join("\n"), { by: "id" })).rejects.toMatchObject({
			code: "evaluation.bad_groups",
		});
	});

	it("finds the training rows in a much larger file with other columns", async () => {
		const ofRows = (first: number) => onText(addColumn(visits(numbers(first, 20_000)), "note", () => "x"));
		expect([(await ofRows(0)).overlapsTraining, (await ofRows(1000)).overlapsTraining]).toEqual([
			true,
			false,
		]);
	});

	it("counts rows without a label, and refuses bad cells without quoting them", async () => {
		const text = visits(numbers(2000));
		const found = await onText(`${text}q1,5,5,\nq2,5,5,NA\nq3,5,900,yes\n`, { where: "y < 800" });
		expect(found).toMatchObject({ rows: 103, records: 100, excluded: { noLabel: 2, notSelected: 1 } });
		expect(found.warnings).toEqual([
			{
				code: "evaluation.rows_left_out",
				message: "2 of 103 rows are left out, because they have no usable label.",
			},
		]);

		for (const [line, code] of [
			["q1,5,5,secret", "data.unknown_label"],
			["q1,secret,5,yes", "model.bad_input"],
			["q1,,5,yes", "model.bad_input"],
		]) {
			const error = await onText(`${text}${line}\n`).catch((thrown) => thrown);
			expect(error).toMatchObject({ code, message: expect.stringContaining("Row 101") });
			expect(error.message).not.toContain("secret");
		}
		await expect(onText("x,y\n1,2\n3,4\n")).rejects.toThrow('"ill" is missing');
		await expect(onText(text, { where: "x < 0" })).rejects.toMatchObject({ code: "evaluation.no_records" });
		await expect(onText(text, { horizons: [1] })).rejects.toMatchObject({ code: "model.bad_horizon" });
	});

	it("reads a folder as one table, and ignores a further column with a warning", async () => {
		const parts = [numbers(5000, 60), numbers(5060, 40)].map((rows) =>
			addColumn(visits(rows), "note", () => "x"),
		);
		for (const [at, text] of parts.entries()) await site.write(`months/${at}.csv`, text);
		const found = await run({ path: site.path("months") });
		expect(found).toMatchObject({ rows: 100, warnings: [warn('were ignored: "note"')] });
		expect(found.measures).toEqual((await onText(visits(numbers(5000)))).measures);
		await expect(onText(parts[0]!.replace("ill", "ill?"))).rejects.toMatchObject({
			code: "data.wrong_columns",
		});
	});

	it("is compared with a column on the rows that have a score", async () => {
		const text = visits(numbers(6000, 200));
		const risks = addColumn(text, "risk", ([, , , ill], row) =>
			row < 20 ? "NA" : { yes: 0.8, no: 0.4 }[ill!],
		);
		const found = await onText(risks, {
			againstColumn: "risk",
			thresholds: [0.5],
			by: { column: "x", edges: [0, 300, 700] },
		});
		expect(found).toMatchObject({
			records: 180,
			excluded: { noComparison: 20 },
			warnings: [warn("20 of 200 rows are left out")],
			groups: [{ comparison: { measures: { auc: { other: 1 } } } }, {}],
			comparison: {
				against: "column",
				name: "risk",
				records: 180,
				verdict: "worse",
				measures: {
					auc: { model: found.measures.auc!.value, other: 1 },
					brier: { other: expect.closeTo(0.1, 6) },
				},
			},
		});
		expect(found.measures).toEqual((await onText(visits(numbers(6020, 180)))).measures);
		expect(found.comparison!.decisionCurve![49]).toEqual({
			threshold: 0.5,
			model: 0,
			other: 0.5,
			treatAll: 0,
		});
		expect(formatValidation(found, { colors: { bold: String } } as never)).toMatch(
			/EXISTING SCORES[\s\S]*Net benefit of both[\s\S]*in subgroups[\s\S]*is worse than the scores/,
		);

		const points = addColumn(text, "points", ([, , , ill]) => (ill === "yes" ? 3 : 9));
		const { comparison } = await onText(points, { againstColumn: "points", by: "points" });
		expect([comparison!.measures, comparison!.decisionCurve]).toEqual([
			{ auc: expect.objectContaining({ other: 1 }) },
			undefined,
		]);

		const ofDataset = await run({ againstColumn: "x" });
		expect(ofDataset).toMatchObject({ overlapsTraining: true, comparison: { records: ofDataset.rows } });

		for (const [column, message] of [
			["ill", "is the label"],
			["absent", "is not in the"],
			["note", "Row 1, column"],
		]) {
			const error = await onText(
				addColumn(text, "note", () => "secret"),
				{ againstColumn: column },
			).catch((thrown) => thrown);
			expect(error).toMatchObject({
				code: "evaluation.bad_column",
				message: expect.stringContaining(message!),
			});
			expect(error.message).not.toContain("secret");
		}
		await expect(onText(text, { against: "own" })).rejects.toThrow("only on a dataset's test set");
	});

	it("warns if it is compared with itself", async () => {
		expect(await onText(visits(numbers(9000, 200)), { against: "m-r1" })).toMatchObject({
			warnings: [{ code: "evaluation.same_model", message: expect.stringContaining("compared with itself") }],
			comparison: { summary: "Both sides of this comparison are the same model." },
		});
	});

	it("is compared with a model of other columns, but not of another outcome", async () => {
		const ofZ = { ...PLAIN, features: { scale: "unit", columns: { z: { kind: "number", bounds: [0, 1] } } } };
		const compare = withModels({
			"m-r1": buildLogisticModel("visits", VISITS),
			"z-r1": buildLogisticModel("absent", ofZ),
			"r-r1": buildLogisticModel("absent", { ...ofZ, label: { ...ofZ.label, classes: ["yes", "no"] } }),
		});
		// The other model could not read the rows that the condition leaves out.
		const text = addColumn(visits(numbers(7000, 200)), "z", ([, , y, ill]) =>
			Number(y) < 500 ? Number(ill === "yes") : "",
		);
		const asked = { path: await site.write("both.csv", text), where: "y < 500" };
		const found = await compare({ ...asked, against: "z-r1" });
		expect(found).toMatchObject({
			warnings: [warn("no record of the other model's training data")],
			comparison: { against: "model", name: "z-r1", records: found.records, measures: { auc: { other: 1 } } },
		});
		expect(found.comparison!.measures.logLoss!.model).toBeCloseTo(found.measures.logLoss!.value, 12);
		await expect(compare({ ...asked, against: "r-r1" })).rejects.toThrow("do not predict the same outcome");
	});

	it("measures private boosted trees as they predict", async () => {
		const description = datasetSchemaShape.parse(PLAIN);
		const codes = numbers(0, 1200).flatMap((row) => [(row * 37) % 1000, (row * 91) % 1000]);
		const labels = Float32Array.from(numbers(0, 1200), (row) => Number(codes[2 * row]! > 600));
		const records = {
			features: Float32Array.from(codes),
			labels,
			rows: 1200,
			columns: ["x", "y"],
			labelNames: ["no", "yes"],
		};
		const spec = treeJob(
			description,
			{ kind: "boosted_trees" },
			{ training: { rounds: 8 }, privacy: PRIVATE },
		);
		const { state, model } = trainTrees(spec, dealt({ description, records }, 3).sites);

		const lines = numbers(0, 1200).map(
			(row) => `${codes[2 * row]},${codes[2 * row + 1]},${["no", "yes"][labels[row]!]}`,
		);
		const path = await site.write("trees.csv", ["x,y,ill", ...lines].join("\n"));
		const { measures } = await withModels({ "m-r1": { family: "trees", spec, state } })({ path });
		const errors = predict(model, codes).map((risk, row) => (risk - labels[row]!) ** 2);
		expect(measures.brier!.value).toBeCloseTo(errors.reduce((sum, error) => sum + error) / 1200, 9);
		expect(measures.auc!.value).toBeGreaterThan(0.7);
	});

	it("warns only of the unlisted categories that the model has not learned", async () => {
		const town = { kind: "category", values: ["east"], codes: true };
		const model = buildLogisticModel("visits", { ...PLAIN, features: { scale: "unit", columns: { town } } });
		const ofTowns = withModels({ "m-r1": model }, async () => [[bucketOfText("north")]]);
		const warnAbout = async (...towns: string[]) => {
			const path = await site.write("towns.csv", ["town,ill", ...towns.map((one) => `${one},no`)].join("\n"));
			return (await ofTowns({ path })).warnings.filter(({ code }) => code === "model.input_gaps");
		};
		expect(await warnAbout("east", "north", "north")).toEqual([]);
		expect(await warnAbout("east", "north", "west")).toEqual([warn('has not learned (1 in "town")')]);
	});

	it("says if the counts of missing values include rows without a label", async () => {
		const town = { kind: "category", values: ["east"] };
		const model = buildLogisticModel("visits", { ...PLAIN, features: { scale: "unit", columns: { town } } });
		const warnAbout = async (lastRow: string) => {
			const path = await site.write("towns.csv", ["town,ill", "east,no", "east,yes", lastRow].join("\n"));
			const { warnings } = await withModels({ "m-r1": model })({ path });
			return warnings.find(({ code }) => code === "model.input_gaps")!.message;
		};
		expect(await warnAbout("west,")).toContain("include the rows that are left out");
		expect(await warnAbout("west,no")).not.toContain("left out");
	});

	it("lets only an admin name a file, and only the data's owner a dataset", async () => {
		const path = site.path("visits.csv");
		for (const role of ["privacy_officer", "data_scientist", "auditor"])
			await expect(run({ path }, role)).rejects.toMatchObject({ code: "rpc.forbidden" });
		await expect(run({}, "auditor")).rejects.toMatchObject({ code: "rpc.forbidden" });

		expect(await run({}, "privacy_officer")).toMatchObject({ records: 800, overlapsTraining: true });
		expect(await site.store.audit.latest(1)).toMatchObject([
			{ type: "data.used", dataset: "visits", facts: { use: "evaluation" } },
		]);
	});

	it("reads a file through the mapping of its dataset", async () => {
		const rename = (text: string) => text.replace("id,x,y,ill", "id,dose,y,krank").replaceAll("yes", "ja");
		const mapping = { x: "dose", ill: { column: "krank", values: { ja: "yes" } } };
		await site.add("mapped", {
			path: await site.write("mapped.csv", rename(visits(numbers(3000)))),
			mapping,
		});
		const ofMapped = withLogisticModel("mapped", VISITS);

		const text = visits(numbers(3100));
		const found = await ofMapped({ path: await site.write("local.csv", rename(text)) });
		expect(found).toMatchObject({ events: 50, warnings: [warn("through the mapping")] });
		const plain = await ofMapped({ path: await site.write("plain.csv", text), mapping: {} });
		expect(plain.measures).toEqual(found.measures);
	});

	it("keeps a person's rows together, and says so if it cannot", async () => {
		const description = { ...PLAIN, person: "id" };
		const training = visits(numbers(4000), (row) => 4000 + (row % 50));
		await site.add("persons", { path: await site.write("persons.csv", training), description });
		const ofPersons = withLogisticModel("persons", description);

		const text = visits(numbers(4100, 300), (row) => 4040 + (row % 100));
		const found = await ofPersons({ path: await site.write("later.csv", text) });
		expect(found).toMatchObject({
			records: 300,
			persons: 100,
			warnings: [warn("10 of the persons")],
		});
		// All three rows of a person have the same label.
		expect(found.measures.meanObserved!.standardError).toBeCloseTo(0.05, 9);

		const anonymous = await ofPersons({ path: await site.write("bare.csv", text.replace(/^\w+,/gm, "")) });
		expect(anonymous.warnings).toEqual([warn("treated as independent")]);
	});

	it("counts each person once or every row equally, and clusters the errors either way", async () => {
		const description = { ...PLAIN, person: "id" };
		await site.add("weighed", { path: await site.write("weighed.csv", visits(numbers(50))), description });
		const ofPersons = withLogisticModel("weighed", description);
		// 100 persons have one row with "no", and 50 have two rows with "yes".
		const text = visits(numbers(6000, 200), (row) => (row % 2 === 0 ? row : row - (row % 4) + 1));
		const path = await site.write("uneven.csv", text);
		const [once, equal] = [await ofPersons({ path }), await ofPersons({ path, weights: "rows" })];
		const { persons, ...unweighted } = await ofPersons({
			path: await site.write("rows.csv", text.replace(/^\w+,/gm, "")),
		});

		expect(once.measures.meanObserved!.value).toBeCloseTo(1 / 3, 12);
		expect([once.weights, equal.weights, unweighted.weights, persons]).toEqual([
			"persons",
			"rows",
			undefined,
			undefined,
		]);
		for (const name of ["auc", "brier", "meanObserved", "calibrationIntercept"] as const)
			expect(equal.measures[name]!.value).toBeCloseTo(unweighted.measures[name]!.value, 9);
		expect(equal.measures.meanObserved!.standardError).toBeCloseTo(Math.sqrt(100 * 0.25 + 50) / 200, 9);

		const print = (found: typeof once) => formatValidation(found, { colors: { bold: String } } as never);
		expect(print(once)).toMatch(/^.*Each person counts once.*--weights rows[\s\S]*PERSONS +PREDICTED/);
		expect(print(equal)).toMatch(/^.*Every row counts equally[\s\S]*RECORDS +PREDICTED/);
	});

	it.each([
		["text", TEXT_MODEL, ["calm", "pain"], [0, 5]],
		["image", IMAGE_MODEL, ["blue.png", "red.png"], [5]],
	])("embeds the %s column of a file", async (name, encoder, cells, weights) => {
		const column = await addTiny(site.path("encoders"), encoder);
		await writeFiles(site.root, { "red.png": plainPng(COLORS.red), "blue.png": plainPng(COLORS.blue) });
		const schema = { ...PLAIN, features: { scale: "unit", columns: { seen: column } } };
		const lines = numbers(0, 40).map(
			(row) => `${cells[row % 2]},${["no", "yes"][row % 2]},${"ab"[(row >> 1) % 2]}`,
		);
		const path = await site.write(`${name}.csv`, ["seen,ill,ward", ...lines].join("\n"));
		const found = await withLogisticModel("absent", schema, weights)({ path, by: "ward" });
		expect(found.groups!.map(({ measures }) => measures.auc!.value)).toEqual([1, 1]);
		expect(found.warnings).toEqual([warn("no record of the training data")]);
	});
});

it("measures a study's fits as they predict, on a file and on a dataset", { timeout: 120_000 }, async () => {
	const fitted = await fitAll([
		{ kind: "glm", formula: "death ~ age + size", where: "age < 70" },
		{ kind: "glm", family: "gaussian", formula: "log(dtime) ~ age + nodes" },
		{ kind: "cox", formula: "Surv(dtime, death) ~ age + size + log1p(nodes)" },
		{ kind: "cox", formula: "Surv(entry, dtime, death) ~ age + strata(meno)" },
		{ kind: "cox", formula: "Surv(dtime, hormon == 1) ~ age" },
	]);
	const detail = { id: "s", history: [], createdAt: "2999" };
	const fits = fitted.map((fit) => ({ ...fit, id: "s-a1", detail }) as unknown as FoundFit);
	const parts = { audit: site.store.audit, datasets: site.datasets, models: undefined as never };
	const rows = ROWS.slice(0, 745);
	const write = (name: string, some: typeof rows, columns = Object.keys(rows[0]!)) =>
		site.write(name, [columns, ...some.map((row) => columns.map((column) => row[column]))].join("\n"));
	const path = await write("rotterdam.csv", rows);
	await site.add("rotterdam", { path, description: JSON.parse(JSON.stringify(SCHEMA)) });
	const run = async (index: number, asked: Asked) =>
		validation.parse(
			await validate({ job: "s", ...asked }, as("admin"), {
				...parts,
				findFit: async (name) => fits[name === "s" ? index : Number(name.at(-1))],
			}),
		);
	const average = (values: number[]) => values.reduce((sum, value) => sum + value) / values.length;

	const young = rows.filter(({ age }) => Number(age) < 70);
	const gaps = await write("gaps.csv", [...rows, { ...young[0], size: "huge" }], ["size", "death", "age"]);
	const logistic = await run(0, { path: gaps });
	expect(logistic.excluded).toMatchObject({ outsideCohort: rows.length - young.length, noPrediction: 1 });
	const { node: predicted } = await predictBoth(fitted[0]!, young);
	expect(logistic.measures.meanPredicted!.value).toBeCloseTo(average(predicted), 9);

	const linear = await run(1, { path, by: "size" });
	expect(linear.measures.meanObserved!.value).toBeCloseTo(
		average(rows.map(({ dtime }) => Math.log(Number(dtime)))),
		9,
	);
	expect(linear.groups![0]).toMatchObject({ name: "size = none", records: 0, measures: {} });

	const cox = await run(2, { path, horizons: [1825] });
	expect(cox.measures.concordance!.value).toBeCloseTo(EXPECTED.concordance, 8);
	expect(cox.horizons).toMatchObject([{ time: 1825, measures: { auc: { value: expect.any(Number) } } }]);
	const apparent = await evaluateFit(fits[2]!, { job: "s" }, as("privacy_officer"), parts);
	expect(apparent).toMatchObject({ apparent: true, records: 745 });
	expect(apparent.measures.concordance!.value).toBe(cox.measures.concordance!.value);

	const unknown = await write("unknown.csv", rows.with(0, { ...rows[0], hormon: "9" }));
	await expect(run(4, { path: unknown })).rejects.toThrow(
		'"hormon" is unknown to the model in 1 of the rows',
	);
	expect(await run(4, { path: unknown, missingValues: ["9"] })).toMatchObject({ records: 744 });

	const paired = (await run(2, { path, horizons: [1825], against: "fit2" })).comparison!;
	expect(paired.measures.concordance).toMatchObject({
		other: cox.measures.concordance!.value,
		gain: { value: 0 },
	});
	expect(paired.horizons![0]!.measures.brier!.other).toBeCloseTo(cox.horizons![0]!.measures.brier!.value, 12);
	const byNodes = (await run(2, { path, againstColumn: "nodes" })).comparison!;
	expect(byNodes).toMatchObject({ horizons: [], summary: expect.stringContaining("its concordance") });
	expect(byNodes.measures.concordance!.other).toBeGreaterThan(0.5);
	await expect(run(2, { path, against: "fit0" })).rejects.toThrow("do not predict the same outcome");

	const intervals = await run(3, { path });
	expect(intervals).toMatchObject({ records: 745, horizons: [], measures: { concordance: {} } });
	expect(intervals.notes.join()).toMatch(/start-stop data.*different strata/);
});
