/**
 * A job's single global model, held in an encoded state. Operations that decode the whole state run on a
 * worker thread, in the function that the family's `loadTasks` returns.
 */

import type { Figure } from "../../src/charts/figure.ts";
import type { CategoryName } from "../../src/data/features/codeNames.ts";
import type { ModelCardFacts } from "../../src/learning/formats/modelCard.ts";
import type { SurvivalForm } from "../../src/learning/survival/survivalForm.ts";
import type { EncodedModel, PortableModel } from "../../src/techniques/evaluation/predictor.ts";
import { fittingFormat } from "../api/jobs/modelFormats.ts";
import type { ModelArtifact, ModelFormat, PredictedRow, Predictions } from "../api/jobs/models.ts";
import {
	type HeaderOptions,
	type JobModel,
	type ModelIdentity,
	type ModelSource,
	type ModelSpec,
	noPersonalModel,
} from "./jobModel.ts";
import type { ModelDescription } from "./report/description.ts";
import { buildRiskPredictions } from "./riskPredictions.ts";
import { codesOf, namedPredictions } from "./rows.ts";
import { applyExportedUsage, applyUsage, type UsedSchema } from "./usage.ts";

type ModelRequest =
	| { readonly kind: "card"; readonly facts: ModelCardFacts }
	/** The format is one of the family's. */
	| {
			readonly kind: "artifacts";
			readonly format: ModelFormat;
			readonly facts: ModelCardFacts;
			readonly horizons?: readonly number[] | undefined;
	  }
	| { readonly kind: "fileHashes" }
	| { readonly kind: "figures" }
	| { readonly kind: "learnedBuckets" }
	/** [rows, columns] */
	| { readonly kind: "predict"; readonly codes: Float64Array };

interface ModelAnswers {
	readonly card: ModelDescription;
	readonly artifacts: ModelArtifact[];
	readonly fileHashes: Record<string, string>;
	readonly figures: Figure[];
	readonly learnedBuckets: number[][];
	/** The outputs, or the scores of a survival model. */
	readonly predict: Float64Array | { readonly scores: Float64Array; readonly form: SurvivalForm };
}

export type ModelAnswer = ModelAnswers[keyof ModelAnswers];

export interface ModelTask<Spec extends ModelSpec = ModelSpec> {
	readonly spec: Spec;
	readonly records: UsedSchema;
	readonly state: Uint8Array;
	/**
	 * Column names for the explanation, used when the schema gives only a count. They never enter a signed
	 * file.
	 */
	readonly header: readonly string[];
	readonly names?: readonly CategoryName[] | undefined;
	readonly question: ModelRequest;
}

export interface WorkerModelOptions extends HeaderOptions {
	/** Runs a task in the worker pool. */
	readonly onModel: (task: ModelTask) => Promise<ModelAnswer>;
}

/** What the event loop needs to know of a family. */
interface EncodedFamily {
	/** Selects the reader of the state in an evaluation. */
	readonly family: EncodedModel["family"];
	readonly formats: readonly ModelFormat[];
	/** Reads a state's identity. It runs after every round, so it must be cheap. */
	readonly identify: (state: Uint8Array) => ModelIdentity;
}

export class WorkerModel implements JobModel {
	readonly formats: readonly ModelFormat[];
	readonly isCommon = true;
	readonly hasHorizons: boolean;
	readonly #family: EncodedFamily;
	readonly #source: ModelSource<ModelSpec>;
	readonly #options: WorkerModelOptions;

	constructor(family: EncodedFamily, source: ModelSource<ModelSpec>, options: WorkerModelOptions) {
		this.formats = family.formats;
		this.hasHorizons = source.spec.data.description.label.kind === "survival";
		this.#family = family;
		this.#source = source;
		this.#options = options;
	}

	async identity(): Promise<ModelIdentity> {
		return this.#family.identify(await this.#source.state());
	}

	describe(facts: ModelCardFacts, names?: readonly CategoryName[]): Promise<ModelDescription> {
		return this.#ask({ kind: "card", facts }, names);
	}

	figures(names?: readonly CategoryName[]): Promise<Figure[]> {
		return this.#ask({ kind: "figures" }, names);
	}

	listLearnedBuckets(): Promise<number[][]> {
		return this.#ask({ kind: "learnedBuckets" });
	}

	async personalEvaluation(): Promise<undefined> {
		return undefined;
	}

	async artifacts(
		format: ModelFormat,
		facts: ModelCardFacts,
		personal: boolean,
		_showsOwnMetrics?: boolean,
		horizons?: readonly number[],
		names?: readonly CategoryName[],
	): Promise<ModelArtifact[]> {
		if (personal) throw this.#noPersonal();
		return await this.#ask(
			{
				kind: "artifacts",
				format: fittingFormat(format, this.formats),
				facts,
				horizons,
			},
			names,
		);
	}

	fileHashes(): Promise<Record<string, string>> {
		return this.#ask({ kind: "fileHashes" });
	}

	async portable(personal: boolean): Promise<PortableModel> {
		if (personal) throw this.#noPersonal();
		const { family } = this.#family;
		const { spec, usage } = this.#source;
		return { family, spec, state: await this.#source.state(), clampedTo: usage?.clampedTo } as PortableModel;
	}

	async predict(
		rows: readonly PredictedRow[],
		personal: boolean,
		horizons?: readonly number[],
	): Promise<Predictions> {
		if (personal) throw this.#noPersonal();
		const description = applyUsage(this.#source);
		const outputs = await this.#ask({ kind: "predict", codes: codesOf(rows, description) });
		if ("form" in outputs) return buildRiskPredictions(outputs.form, outputs.scores, horizons);
		return namedPredictions(outputs, rows.length, description);
	}

	async #ask<Question extends ModelRequest>(
		question: Question,
		names?: readonly CategoryName[],
	): Promise<ModelAnswers[Question["kind"]]> {
		const { spec } = this.#source;
		const task = {
			spec,
			records: applyExportedUsage(this.#source),
			state: await this.#source.state(),
			header: this.#options.header(spec.data),
			names,
			question,
		};
		return (await this.#options.onModel(task)) as ModelAnswers[Question["kind"]];
	}

	#noPersonal(): Error {
		const { jobId, spec } = this.#source;
		return noPersonalModel(jobId, `${spec.model.kind} trains a single global model; omit --personal`);
	}
}
