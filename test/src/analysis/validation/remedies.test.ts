/** Evaluations, predictions and exports that are refused, and succeed after the change that the message asks for. */

import { Readable } from "node:stream";
import { describe, expect, it } from "vitest";
import { NeededColumns } from "#src/analysis/validation/neededColumns.ts";
import { scoreRecords } from "#src/analysis/validation/scoreRecords.ts";
import { openTrainedScorer } from "#src/analysis/validation/trainedScorer.ts";
import { labelName } from "#src/data/derivation/effectiveSchema.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { encodeSurvival } from "#src/data/survivalLabel.ts";
import { exportLayersModel } from "#src/learning/formats/layersModel.ts";
import { exportOnnx } from "#src/learning/formats/onnx/onnx.ts";
import { initialParameters } from "#src/learning/model.ts";
import type { PortableModel } from "#src/techniques/evaluation/predictor.ts";
import { buildFitModel } from "#src/techniques/study/models/fitModel.ts";
import { isModelResult } from "#src/techniques/study/models/listFits.ts";
import { describeOutputs } from "#src/techniques/study/models/outputs.ts";
import { readSurvivalForm } from "#src/techniques/training/additive/survival/survivalModel.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { findRefusal, followRemedies, listNames } from "../../catalog/remedyCases.ts";
import { backdateFit, fitAll, ROWS } from "../../techniques/study/models/rotterdam.ts";
import { answerStudy, resolveStudy } from "../../techniques/study/recoding/routes.ts";
import {
	batchOf,
	fitted,
	jobOf,
	numbers,
	specOf,
	TWO_CLASSES,
} from "../../techniques/training/additive/fitting.ts";
import { digitsJob, TestFederation } from "../../techniques/training/federation.ts";

describe("remedies for a study's fit", { tags: "slow" }, () => {
	const rows = ROWS.filter((_, row) => row % 5 === 0);
	followRemedies(
		{ analysis: { kind: "cox", formula: "Surv(dtime, death) ~ age" }, horizons: [365] },
		[
			{
				name: "horizons for a logistic model",
				mistake: { analysis: { kind: "glm", formula: "death ~ age" } },
				says: "so it has no horizons. Leave them out.",
				remedies: [{ horizons: undefined }],
			},
			{
				name: "horizons for a Cox model of an earlier revision",
				mistake: { isStored: true },
				says: "run the study again",
				remedies: [{ isStored: undefined }],
			},
			{
				name: "horizons for a Cox model whose time has no bound",
				mistake: { "analysis.formula": "Surv(dtime / (age - 18), death) ~ nodes", horizons: [10] },
				says: "give the time variable a finite upper bound, set a `horizon`",
				remedies: [
					{ "analysis.formula": "Surv(dtime / (age - 17), death) ~ nodes" },
					{ "analysis.horizon": 100 },
				],
			},
		],
		async ({ analysis, horizons, isStored }) => {
			const [fit] = await fitAll([analysis as object], { rows });
			describeOutputs(
				buildFitModel(isStored ? backdateFit(fit!, 4) : fit!),
				horizons as number[] | undefined,
			);
		},
	);

	followRemedies(
		{ kind: "glm", where: "route <> 'rare'" },
		[
			{
				name: "an empty level whose term has the name of a column",
				mistake: { formula: "days ~ route + routerare" },
				says: "Remove the empty levels from the schema or the formula",
				remedies: [{ formula: 'days ~ factor(route, levels = c("a", "b", "c")) + routerare' }],
			},
		],
		(analysis) => {
			const job = resolveStudy([analysis], {
				data: { derive: { routerare: { expression: "age", bounds: [0, 110] } } },
			});
			const result = answerStudy(job).analyses[0]!;
			if (!isModelResult(result)) throw new Error(JSON.stringify(result));
			buildFitModel({ job, index: 0, result, members: ["A", "B", "C"], organization: "A" });
		},
	);
});

/** Scores one row, in which every column has this value. */
async function scoreRow(
	model: PortableModel,
	columns: readonly string[],
	horizons?: number[],
): Promise<void> {
	const scorer = await openTrainedScorer(model, horizons);
	const values = new Map(columns.map((name) => [name, Float64Array.of(1)]));
	await scorer
		.score({ rows: 1, values, numberRow: () => 1, embeddings: undefined })
		.finally(() => scorer.dispose());
}

describe("remedies for a trained model", { tags: "slow" }, () => {
	it("a survival model predicts risks once its job has completed", async () => {
		const columns = [...numbers(2, [0, 10]), { name: "died", kind: "yes-no" }];
		const description = { name: "table", features: { scale: "symmetric", columns } };
		const job = jobOf([], {}, { data: { set: "table", description, time: "x1", event: "died" } });
		const rows = Array.from({ length: 500 }, (_, row) => [
			row % 7,
			encodeSurvival(1 + (row % 9), row % 2 === 0, 10),
		]);
		const { parameters, additive, states } = fitted(job, batchOf(job, rows), { sigma: 1 });
		const predictFrom = (state: typeof additive) => {
			const form = readSurvivalForm(job.spec.data.description, state)!;
			return findRefusal(() => scoreRow({ spec: job.spec, parameters, form }, ["x0", "x1", "died"], [5]));
		};

		expect(await predictFrom(states[0]!)).toContain("wait until it has completed.");
		expect(await predictFrom(additive)).toBe("");
	});

	followRemedies(
		{ serverLearningRate: 1000 },
		[
			{
				name: "a network whose last round diverged",
				mistake: {},
				says: "Train it again with a lower learning rate.",
				remedies: [{ serverLearningRate: 0.001 }],
			},
		],
		async (training) => {
			const spec = digitsJob({
				model: { kind: "multilayer_perceptron", hidden: new Array(8).fill(8), activation: "relu" },
				training,
				privacy: { epsilon: 8, samplingRate: 0.5, clippingNorm: 1e5 },
			});
			const federation = await TestFederation.create(spec);
			await federation.round().finally(() => federation.dispose());
			const { features, label } = spec.data.description;
			const columns = [...columnsOf(features).map(({ name }) => name), labelName({ label })!];
			await scoreRow({ spec, parameters: federation.state.parameters }, columns);
		},
	);

	followRemedies(
		{},
		[
			{
				name: "too many rows for a model with many classes",
				mistake: {},
				says: "Select fewer with --where.",
				remedies: [{ where: "x0 < 1" }],
			},
		],
		async ({ where }) => {
			const classes = listNames(1000, "c");
			const spec = specOf(
				numbers(1, [0, 100]),
				{ ...TWO_CLASSES, classes },
				{ model: { kind: "softmax_regression" } },
			);
			const parameters = initialParameters(modelOf(spec), new Uint8Array(32));
			const scorer = await openTrainedScorer({ spec, parameters });
			const needed = new NeededColumns(scorer, where as string | undefined);
			const codes = Float64Array.from({ length: 17_000 }, (_, row) => row % 100);
			const chunks = Readable.from([{ rows: codes.length, columns: [codes], labels: codes }]);
			const scoring = { scorer, needed, columns: needed.all, cohort: undefined, subgroups: undefined };
			await scoreRecords(chunks, { ...scoring, refusesOutcomes: true }).finally(() => scorer.dispose());
		},
	);

	it("a model of text is exported as ONNX", async () => {
		const spec = specOf([{ name: "note", kind: "text" }], TWO_CLASSES, {
			model: { kind: "logistic_regression" },
		});
		const model = modelOf(spec);
		const trained = { model, parameters: initialParameters(model, new Uint8Array(32)) };

		expect(await findRefusal(() => exportLayersModel(trained, spec.data.description))).toContain(
			"Export it as ONNX.",
		);
		expect(exportOnnx(trained, spec.data.description).length).toBeGreaterThan(0);
	});
});
