/** The sources of a validation's predictions, on a node's real datasets. The daemon test has the federation. */

import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { decodeCanonical, encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { FederatedValidations } from "#node/analysis/evaluation/federatedValidations.ts";
import type { CallContext } from "#node/api/call.ts";
import {
	externalValidationRequest,
	type FederatedValidationRequest,
} from "#node/api/jobs/federatedValidation.ts";
import { readWithModel } from "#node/data/streaming/modelColumns.ts";
import { refusalByOwnModel, refusalByOwnTraining } from "#node/jobs/admission/validatedModel.ts";
import { explainFixedSchema } from "#node/training/agree/validatedFile.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { disclosureOf, traitsOf } from "#src/catalog/techniques.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { parameterCount } from "#src/learning/model.ts";
import { readProposal } from "#src/techniques/queries/proposal.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import type { AppliedModel } from "#src/techniques/study/passes/question.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { resolveJob } from "#test/src/techniques/boostedSplines/jobs.ts";
import { digitsJob } from "#test/src/techniques/training/federation.ts";
import { Site } from "../../data/deliveries/site.ts";
import { numbers, VISITS, visits } from "../../data/deliveries/visits.ts";

const PEER = "12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA";
const as = (role: string) => ({ caller: { role, tokenName: "ada" } }) as CallContext;
const average = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;

const site = new Site();
beforeAll(async () => {
	await site.start();
	await site.add("visits", { path: await site.write("visits.csv", visits(numbers(0, 300))) });
	await site.add("later", { path: await site.write("later.csv", visits(numbers(1000, 100))) });
});
afterAll(() => site.end());

function openService(parts: object = {}): FederatedValidations {
	return new FederatedValidations({ audit: site.store.audit, datasets: site.datasets, ...parts } as never);
}

describe("a model that no job has made, on a file", () => {
	const ROWS = Array.from({ length: 120 }, (_, row) => ({
		age: 30 + ((row * 7) % 50),
		stage: ["I", "II", "III"][row % 3]!,
		smoker: row % 4 === 0 ? "yes" : "no",
		risk: ((row * 13) % 100) / 100 + 0.005,
		days: 1 + ((row * 37) % 400),
		died: Number(row % 5 < 2),
		biopsy: row % 5 < 2 ? "Positive" : "negative",
		alarm: Number(row % 5 === 0),
	}));
	const LOGISTIC = {
		family: "logistic",
		formula: "died ~ log(age) + stage + smoker",
		reference: { stage: "II" },
		intercept: -3,
		terms: { "log( age )": 0.6, stageI: -0.4, stageIII: 0.9, stageIV: 2, smoker: 0.3 },
	};
	const COX = { family: "cox", formula: "Surv(days, died) ~ age", terms: { age: 0.02 } };
	let path = "";
	beforeAll(async () => {
		path = await site.write("cohort.csv", [Object.keys(ROWS[0]!), ...ROWS.map(Object.values)].join("\n"));
	});
	const run = (request: object, role = "admin") =>
		openService().validateExternal(externalValidationRequest.parse({ path, ...request }), as(role));

	it("predicts by its coefficients, of which a level need not occur", async () => {
		const stages: Record<string, number> = { I: -0.4, II: 0, III: 0.9 };
		const risks = ROWS.map(
			({ age, stage, smoker }) =>
				1 / (1 + Math.exp(3 - 0.6 * Math.log(age) - stages[stage]! - 0.3 * Number(smoker === "yes"))),
		);
		const found = await run({ coefficients: LOGISTIC, by: "stage" });
		expect(found).toMatchObject({ records: 120, events: 48, warnings: [] });
		expect(found.measures.meanPredicted!.value).toBeCloseTo(average(risks), 10);

		const baseline = { ...COX, baselineSurvival: { 100: 0.9, 200: 0.8 }, center: 1 };
		const { horizons } = await run({ coefficients: baseline, horizons: [200] });
		const expected = average(ROWS.map(({ age }) => 1 - 0.8 ** Math.exp(0.02 * age - 1)));
		expect(horizons).toMatchObject([
			{ time: 200, measures: { meanPredicted: { value: expect.closeTo(expected, 10) } } },
		]);

		const linear = { family: "linear", formula: "days ~ age", intercept: 100, terms: { age: 2 } };
		const error = average(ROWS.map(({ age, days }) => Math.abs(100 + 2 * age - days)));
		expect((await run({ coefficients: linear })).measures.meanAbsoluteError!.value).toBeCloseTo(error, 8);
	});

	it("reads a column as probabilities, points, risks or numbers", async () => {
		const mean = average(ROWS.map(({ risk }) => risk));
		const probabilities = await run({ scoreColumn: "risk", outcome: "died" });
		expect(probabilities.measures.meanPredicted!.value).toBeCloseTo(mean, 10);

		const points = await run({ scoreColumn: "age", outcome: "died", thresholds: [60] });
		const cases = ROWS.filter(({ died }) => died === 1);
		expect(points.thresholds![0]!.sensitivity!.value).toBeCloseTo(
			average(cases.map(({ age }) => Number(age >= 60))),
			10,
		);
		expect([points.calibration, points.measures.brier]).toEqual([undefined, undefined]);

		const risks = await run({ scoreColumn: "risk", outcome: "Surv(days, died)", horizons: [200] });
		expect(risks.horizons![0]!.measures.meanPredicted!.value).toBeCloseTo(mean, 10);
		expect(await run({ scoreColumn: "age", outcome: "days" })).toMatchObject({ task: "regression" });
	});

	it("orders levels as R does, and reads a column of 0 and 1 as decisions", async () => {
		const found = await run({ scoreColumn: "alarm", outcome: "biopsy" });
		expect(found).toMatchObject({ positiveClass: "Positive", measures: { auc: { value: 0.75 } } });
		expect(found.measures.calibrationIntercept).toBeUndefined();

		const { notes } = await run({ scoreColumn: "risk", outcome: "Surv(days, biopsy)" });
		expect(notes.join(" ")).toContain('has the event if biopsy is "Positive"');
	});

	const { stageIII: _, ...withoutLevel } = LOGISTIC.terms;
	it.each([
		[{ coefficients: { ...LOGISTIC, terms: withoutLevel } }, 'no coefficient for "stageIII"'],
		[{ coefficients: { ...LOGISTIC, terms: { ...LOGISTIC.terms, weight: 1 } } }, 'no term "weight"'],
		[{ coefficients: { ...LOGISTIC, intercept: undefined } }, "needs its `intercept`"],
		[{ coefficients: { ...COX, baselineSurvival: { 100: 0.9 } } }, "needs `center`"],
		[{ coefficients: { ...COX, baselineSurvival: { 100: 0.1, 200: 0.2 }, center: 0 } }, "rises with time"],
		[{ coefficients: COX, horizons: [100] }, "no baseline survival at time 100"],
		[{ coefficients: { ...COX, formula: "Surv(days, died) ~ ns(age, 2)" } }, "the model's own knots"],
		[{ scoreColumn: "risk", outcome: "died", thresholds: [2] }, "above 0 and below 1"],
		[{ scoreColumn: "risk", outcome: "Surv(days, died)", scoreType: "probability" }, "needs one horizon"],
		[{ scoreColumn: "age", outcome: "died", scoreType: "probability" }, "120 have no prediction"],
		[{ scoreColumn: "risk" }, "needs an outcome"],
		[{ scoreColumn: "risk", coefficients: COX }, "exactly one model"],
	])("refuses %j", (request, message) => expect(run(request)).rejects.toThrow(message));

	it("is only for an admin", () =>
		expect(run({ coefficients: COX }, "privacy_officer")).rejects.toMatchObject({ code: "rpc.forbidden" }));
});

describe("a stored model", () => {
	const spec = digitsJob({
		data: { set: "visits", description: datasetSchemaShape.parse(VISITS) },
		model: { kind: "logistic_regression" },
	});
	// It predicts the logistic function of x / 1000.
	const parameters = new Float32Array(parameterCount(modelOf(spec))).with(0, 1);
	const metrics = {
		participants: 3,
		parameterCount: 3,
		canonicalHash: "00".repeat(32),
		resultHash: "00".repeat(32),
	};
	const record = {
		id: "m-r1",
		jobId: "ab".repeat(16),
		round: spec.training.rounds,
		metrics,
		createdAt: "2999",
	};
	const loaded = { record, spec, model: { isCommon: true, portable: async () => ({ spec, parameters }) } };

	async function propose(
		request: Partial<FederatedValidationRequest>,
		model: object = loaded,
		role = "admin",
	) {
		let packed: Uint8Array = new Uint8Array();
		const keepPacked = async (bytes: Uint8Array) => {
			packed = bytes;
			return toHex(sha256(bytes));
		};
		const job = await openService({
			models: { find: async () => model },
			findFit: async () => undefined,
			shared: { keepPacked },
			files: { submitWithFile: (_file: object, _expected: object, submit: () => unknown) => submit() },
			jobs: {
				show: async () => ({ participants: [{ peer: PEER, decision: "accepted" }] }),
				submit: async (submitted: { spec: object }) => resolveSpecification(checkAnyJob(submitted.spec)),
			},
		}).propose({ job: "m-r1", exact: true, ...request }, as(role));
		const study = job as unknown as ResolvedStudyJob;
		return { study, predictions: study.predictions!, packed };
	}

	/** Returns each row's x and prediction. */
	function readRows(name: string, model: AppliedModel): Promise<number[][]> {
		const set = site.datasets.source(name);
		return readWithModel(set, model, async (open) => {
			const source = await open(set.location, new AbortController().signal);
			const places = ["x", "prediction()"].map((column) => source.columns.indexOf(column));
			const rows: number[][] = [];
			for await (const { columns, rows: count } of source.chunks())
				for (let row = 0; row < count; row++) rows.push(places.map((place) => columns[place]![row]!));
			await source.close();
			return rows;
		});
	}

	it("is applied to the test set of its own dataset, and to all records of another", async () => {
		const own = await propose({});
		expect(own.predictions.testSetsOf).toEqual([PEER]);
		expect(traitsOf(own.study).columns?.()).toEqual(expect.arrayContaining(["x", "y"]));
		expect(await readRows("visits", { ...own, readsTestSet: true })).toHaveLength(
			site.datasets.require("visits").heldOutRows,
		);

		const other = await propose({ dataset: "later" });
		expect(other.predictions.testSetsOf).toBeUndefined();
		const rows = await readRows("later", { ...other, readsTestSet: false });
		expect(rows).toHaveLength(100);
		for (const [x, predicted] of rows) expect(predicted).toBeCloseTo(1 / (1 + Math.exp(-x! / 1000)), 6);
	});

	it("is refused unless it is what the job states", async () => {
		const { predictions, packed } = await propose({ dataset: "later" });
		const short = encodeCanonical({ ...(decodeCanonical(packed) as object), parameters: new Uint8Array(4) });
		for (const forged of [
			{ predictions: { ...predictions, columns: ["x"] }, packed },
			{ predictions: { ...predictions, outputs: { task: "regression", bounds: [0, 1] } }, packed },
			{ predictions, packed: short },
			{ predictions, packed: packed.subarray(1) },
		])
			await expect(readRows("later", { ...forged, readsTestSet: false } as never)).rejects.toMatchObject({
				code: "evaluation.bad_model",
			});

		expect(await refusalByOwnModel(predictions, loaded as never)).toBeUndefined();
		const other = { ...predictions, digest: "00".repeat(32) };
		expect(await refusalByOwnModel(other, loaded as never)).toMatchObject({ code: "evaluation.bad_model" });
	});

	it("is refused where the job would read its training records", async () => {
		const { study, predictions } = await propose({});
		const own = {
			self: PEER,
			dataset: site.datasets.require("visits"),
			trained: loaded as never,
			charged: undefined,
		};
		const refusal = { code: "evaluation.other_split" };
		expect(refusalByOwnTraining(predictions, own)).toBeUndefined();
		expect(refusalByOwnTraining({ ...predictions, testSetsOf: [] }, own)).toMatchObject(refusal);
		const earlier = { ...loaded, record: { ...record, createdAt: "2000" } } as never;
		expect(refusalByOwnTraining(predictions, { ...own, trained: earlier })).toMatchObject(refusal);
		expect(() => checkAnyJob({ ...study, predictions: { ...predictions, testSetsOf: undefined } })).toThrow(
			"testSetsOf",
		);
	});

	it("asks each member for a file only for an admin, and only with a schema that is safe to register", async () => {
		const file = { path: "/data/later.csv" };
		await expect(propose({ file }, loaded, "data_scientist")).rejects.toMatchObject({
			code: "rpc.forbidden",
		});
		await expect(propose({ file, dataset: "later" })).rejects.toMatchObject({ code: "rpc.invalid_params" });

		const { study, predictions } = await propose({ file });
		expect(readProposal(study)).toMatchObject({
			schema: { name: study.data.set },
			targets: ["ill"],
			trainedOn: "visits",
		});
		expect(JSON.stringify(disclosureOf(study))).toContain("one cell that this schema does not allow");

		const path = await site.write("gap.csv", `${visits(numbers(5000))}p1,,3,no\n`);
		const added = site.add("gap", { path, description: study.data.description });
		await expect(added.catch((error) => explainFixedSchema(error, readProposal(study)!))).rejects.toThrow(
			/cells are missing.*Correct these cells or remove their rows/s,
		);

		const withSchema = (changes: object) => ({
			data: { ...study.data, description: { ...study.data.description, ...changes } },
		});
		for (const [forged, lack] of [
			[withSchema({ name: "visits" }), "the same name as the dataset"],
			[withSchema({ key: "ssn" }), "has a key"],
			[withSchema({ features: { count: 2, bounds: [0, 1000], scale: "unit" } }), "by position"],
			[{ analyses: [{ kind: "table_one", columns: ["x"] }] }, "only evaluates a stored model"],
			[{ predictions: { ...predictions, testSetsOf: [PEER] } }, "only evaluates a stored model"],
			[{ takesFile: { targets: ["ssn"] } }, "targets that the schema names"],
		] as const)
			expect(() => resolveSpecification(checkAnyJob({ ...study, ...forged }))).toThrow(lack);
	});

	it("asks for files with noise only if no cell can keep a member from registering its own", async () => {
		const request = { file: { path: "/data/later.csv" }, exact: undefined, epsilon: 2 };
		await expect(propose(request)).rejects.toThrow("althing data add NAME FILE");

		const lenient = { kind: "number", bounds: [0, 1000], missing: 500, unreadable: "missing" };
		const ward = { kind: "category", values: ["east", "west"] };
		const ill = { kind: "category", values: ["no", "yes"] };
		const withColumns = (columns: object) => ({ features: { scale: "unit", columns: { ward, ...columns } } });
		const open = datasetSchemaShape.parse({ name: "visits", ...withColumns({ x: lenient, ill }) });
		const trained = digitsJob({
			data: { set: "visits", description: open, label: "ill" },
			model: { kind: "logistic_regression" },
		});
		const portable = async () => ({
			spec: trained,
			parameters: new Float32Array(parameterCount(modelOf(trained))),
		});
		const model = { record, spec: trained, model: { isCommon: true, portable } };
		const { study, predictions, packed } = await propose(request, model);
		expect(JSON.stringify(disclosureOf(study))).not.toContain("one cell that this schema does not allow");

		const messy = ["north,5,yes", ",1e9,no", "east,,yes", "west,unknown,no", "east,7,", "east,8,maybe"];
		const rows = [...messy, ...numbers(10).map((x) => `west,${x},no`)];
		const path = await site.write("messy.csv", ["ward,x,ill", ...rows].join("\n"));
		await site.add("messy", { path, description: open });
		const scored = await readRows("messy", { predictions, packed, readsTestSet: false });
		// The last two messy rows have no known outcome.
		const labeled = scored.toSpliced(messy.length - 2, 2);
		expect(labeled.map(([, predicted]) => predicted)).toEqual(Array(rows.length - 2).fill(0.5));

		// With the first of these, a member's file would fit unless it has the value 47.
		for (const changes of [
			withColumns({ x: { kind: "number", bounds: [0, 1000], missingValues: ["47"] }, ill }),
			withColumns({ x: { kind: "number", bounds: [0, 1000], missing: 500 }, ill }),
			{ ...withColumns({ x: lenient }), label: { ...VISITS.label, otherwise: "no" } },
			{ clusters: ["hospital"] },
		]) {
			const description = { ...open, ...changes, name: study.data.set };
			const forged = { ...study, data: { ...study.data, description } };
			expect(() => resolveSpecification(checkAnyJob(forged))).toThrow("takesFile needs another schema");
		}
	});

	it("is refused where the job would test a final model on the test set that it was fitted to", async () => {
		const { predictions } = await propose({});
		const trained = { ...loaded, spec: { ...resolveJob({}), data: spec.data } } as never;
		const own = { self: PEER, dataset: site.datasets.require("visits"), trained, charged: undefined };
		expect(refusalByOwnTraining(predictions, own)).toMatchObject({ code: "evaluation.other_split" });
		expect(refusalByOwnTraining({ ...predictions, isSecondFit: true }, own)).toBeUndefined();
	});

	it("is shared only when it is final, and only by an admin if it reveals one organization's records", async () => {
		const unfinished = { ...loaded, record: { ...record, round: 0 } };
		await expect(propose({}, unfinished)).rejects.toMatchObject({ code: "evaluation.not_released" });
		const exact = digitsJob({ data: spec.data, model: spec.model, privacy: { mechanism: "none" } });
		const alone = { ...loaded, spec: exact, record: { ...record, metrics: { ...metrics, participants: 1 } } };
		await expect(propose({}, alone, "data_scientist")).rejects.toMatchObject({ code: "rpc.forbidden" });
	});
});
