/** The model that travels with a federated validation: what it carries, and what a member refuses to apply. */
import { describe, expect, it } from "vitest";
import { refusalByPolicy } from "#node/jobs/admission/policyChecks.ts";
import { describeStoredModel } from "#src/analysis/validation/modelOutputs.ts";
import { packModel, type StoredModel } from "#src/analysis/validation/packedModel.ts";
import { addModelColumns, openStudyScorer } from "#src/analysis/validation/studyScorer.ts";
import { disclosureOf, traitsOf } from "#src/catalog/techniques.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { encodeModel } from "#src/techniques/boostedSplines/model/encoding.ts";
import type { BoostedSplinesModel } from "#src/techniques/boostedSplines/model/model.ts";
import { encodeJobState } from "#src/techniques/boostedSplines/rounds/jobState.ts";
import type { StudyPredictions } from "#src/techniques/study/contract/predictions.ts";
import { tableOf } from "#src/techniques/trees/job/table.ts";
import { initialTreeState } from "#src/techniques/trees/rounds/schedule.ts";
import { encodeTreeState, type TreeState, withTree } from "#src/techniques/trees/state/treeState.ts";
import { resolveJob } from "../../techniques/boostedSplines/jobs.ts";
import { fitAll, ROWS } from "../../techniques/study/models/rotterdam.ts";
import { jobOf, sourceOf, type Table } from "../../techniques/study/trial/trying.ts";
import { BEACON, treeJob } from "../../techniques/trees/training/treeJobs.ts";

const measure = { kind: "number", bounds: [0, 100] };
const SCHEMA = {
	name: "clinic",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	features: { scale: "unit", columns: { x: measure, y: measure } },
};
const TABLE = { x: [10, 20, 30], y: [1, 2, 3] };
const REFUSAL = { code: "evaluation.bad_model" };

async function describePredictions(model: StoredModel) {
	const { schema, ...described } = await describeStoredModel(model, undefined, "final");
	const source = { job: "ab".repeat(16), model: "m-r1", trainedOn: "earlier" };
	const predictions: StudyPredictions = { ...source, digest: "cd".repeat(32), sizeBytes: 1, ...described };
	return { predictions, registered: registeredSchemaOf(schema) };
}

/** Returns the first prediction of each row. */
async function predict(model: StoredModel, table: Table = TABLE): Promise<number[]> {
	const { predictions, registered } = await describePredictions(model);
	const scorer = await openStudyScorer(packModel(model), predictions, registered);
	const applied = { scorer, predictions, registered, split: undefined };
	const source = addModelColumns(sourceOf(table, registered), applied);
	const place = source.columns.findIndex((name) => name.startsWith("prediction("));
	return (await Array.fromAsync(source.chunks())).flatMap(({ columns }) => [...columns[place]!]);
}

function buildSplines(changes: Partial<BoostedSplinesModel> = {}, answer = "{}"): StoredModel {
	const parts = { curves: [], tables: [], inputs: [], bins: [], trees: [] };
	const final = encodeModel({ task: "binary", columns: 2, intercept: [0], ...parts, ...changes });
	const state = encodeJobState({ phase: "done", length: 1, tested: final, final, answer });
	return { trained: { family: "boosted_splines", spec: resolveJob({}, SCHEMA), state } };
}

function buildTrees(change: (state: TreeState) => TreeState): StoredModel {
	const spec = treeJob(SCHEMA, { kind: "boosted_trees" });
	const state = encodeTreeState(change(initialTreeState(tableOf(spec), BEACON)));
	return { trained: { family: "trees", spec, state } };
}

function splitOn(column: number) {
	const [left, right] = [-1, 1].map((value) => ({ values: [value], records: 0 }));
	const split = { column, goesLeft: Uint8Array.of(1), left: left!, right: right! };
	return (state: TreeState) => withTree(state, split);
}

describe("a packed model", () => {
	it("leaves out its training's answer, which names each site's performance", async () => {
		const model = buildSplines({}, JSON.stringify({ leftOut: { sites: [{ site: "north" }] } }));
		expect(packModel(model)).toEqual(packModel(buildSplines()));
		expect(await predict(model)).toEqual([0.5, 0.5, 0.5]);
	});

	it("is refused if one record could change the prediction of another", async () => {
		expect(await predict(buildTrees(splitOn(1)))).toHaveLength(3);
		const term = { scores: new Float64Array(1), velocity: new Float64Array(1) };
		const axes = [{ column: 2, cells: 1, cellOf: [0] }];
		for (const model of [
			buildSplines({ task: "multiclass", columns: 8, intercept: [0, 0, 0, 0] }),
			buildSplines({ columns: 4 }),
			buildTrees(splitOn(2)),
			buildTrees((state) => ({
				...state,
				terms: [
					{ ...term, axes: [] },
					{ ...term, axes },
				],
			})),
			buildTrees((state) => ({ ...state, bins: state.bins.slice(1) })),
		])
			await expect.soft(predict(model)).rejects.toMatchObject(REFUSAL);
	});

	it("is refused if it has more parameters than the job states", async () => {
		const model = buildSplines();
		const { predictions, registered } = await describePredictions(model);
		for (const parameters of [predictions.parameters! - 1, undefined]) {
			const opened = openStudyScorer(packModel(model), { ...predictions, parameters }, registered);
			await expect(opened).rejects.toThrow("more parameters than the job states");
		}
	});

	it("is refused if it is damaged, whichever records the dataset has", async () => {
		const analysis = { kind: "cox", formula: "Surv(dtime, death) ~ age + strata(meno)", where: "age > 30" };
		const fit = (await fitAll([analysis], { rows: ROWS.filter((_, row) => row % 8 === 0) }))[0]!;
		const ones = Object.fromEntries(Object.keys(ROWS[0]!).map((name) => [name, [1]]));
		// One record, which is outside the cohort, in the first stratum, or in the second.
		const rows: Table[] = [{ age: [20] }, { age: [60], meno: [0] }, { age: [60] }];
		const tables = rows.map((row) => ({ ...ones, ...row }));
		expect((await predict({ fit }, tables[2]))[0]).toBeGreaterThan(0);

		const [withoutHazard, withObject] = [0, 1].map(() => JSON.parse(JSON.stringify(fit)));
		withoutHazard.result.baselineHazard.strata[1].cumulative = null;
		withObject.result.coefficients[0].estimate = { valueOf: 0, toString: 0 };
		const { predictions, registered } = await describePredictions({ fit });
		for (const damaged of [withoutHazard, withObject])
			for (const table of tables) {
				const read = async () => {
					const scorer = await openStudyScorer(packModel({ fit: damaged }), predictions, registered);
					const applied = { scorer, predictions, registered, split: undefined };
					return Array.fromAsync(addModelColumns(sourceOf(table, registered), applied).chunks());
				};
				await expect.soft(read()).rejects.toMatchObject(REFUSAL);
			}
	});
});

describe("the study of a stored model", () => {
	async function propose(keys: object = {}) {
		const { predictions } = await describePredictions(buildSplines());
		const schema = datasetSchemaShape.parse({ ...SCHEMA, identifying: { x: "never" } });
		return jobOf(schema, { analyses: [{ kind: "model_performance" }], ...{ predictions, ...keys } });
	}
	const PRIVATE = { privacy: { mechanism: "distributed_gaussian", epsilon: 1 } };

	it("names the identifying columns that the model reads, unless it has noise", async () => {
		expect(traitsOf(await propose()).identifying).toEqual(["x"]);
		expect(traitsOf(await propose(PRIVATE)).identifying).toBeUndefined();
	});

	it("is subject to the policy's limit on parameters", async () => {
		const job = await propose();
		const parameters = traitsOf(job).validates!.parameters!;
		const judge = (maximumParameters: number) =>
			refusalByPolicy(job, { techniques: ["study"], dataSets: "all", maximumParameters } as never);
		expect(judge(parameters)).toBeUndefined();
		expect(judge(parameters - 1)).toMatchObject({ code: "policy.model_size" });
	});

	it("tells approvers that a crafted model can single out records, unless it has noise", async () => {
		expect(JSON.stringify(disclosureOf(await propose()))).toContain("crafted model");
		expect(JSON.stringify(disclosureOf(await propose(PRIVATE)))).not.toContain("crafted model");
	});
});
