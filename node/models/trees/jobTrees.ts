/**
 * A job's explainable boosting machine or boosted trees. Operations that decode all trees run on a worker
 * thread.
 */

import type { Figure } from "../../../src/charts/figure.ts";
import type { ModelCardFacts } from "../../../src/learning/formats/modelCard.ts";
import type { PortableModel } from "../../../src/techniques/evaluation/predictor.ts";
import type { ResolvedTreeJob } from "../../../src/techniques/trees/job/treeJob.ts";
import { summaryIn } from "../../../src/techniques/trees/state/treeState.ts";
import { fittingFormat, treeFormats } from "../../api/jobs/modelFormats.ts";
import type { ModelArtifact, ModelFormat, PredictedRow, Predictions } from "../../api/jobs/models.ts";
import {
	type HeaderOptions,
	type JobModel,
	type ModelIdentity,
	type ModelSource,
	noPersonalModel,
} from "../jobModel.ts";
import { codesOf, namedPredictions } from "../rows.ts";
import type { TreeAnswers, TreeRequest, TreeTask } from "./treeTasks.ts";

export interface TreeOptions extends HeaderOptions {
	/** Runs `performOnTrees` in the worker pool. */
	readonly onTrees: (task: TreeTask) => Promise<TreeAnswers[keyof TreeAnswers]>;
}

export class JobTrees implements JobModel {
	readonly formats = treeFormats;
	readonly isCommon = true;
	readonly #source: ModelSource<ResolvedTreeJob>;
	readonly #options: TreeOptions;

	constructor(source: ModelSource<ResolvedTreeJob>, options: TreeOptions) {
		this.#source = source;
		this.#options = options;
	}

	async identity(): Promise<ModelIdentity> {
		return summaryIn(await this.#source.state());
	}

	card(facts: ModelCardFacts): Promise<string> {
		return this.#ask({ kind: "card", facts });
	}

	figures(): Promise<Figure[]> {
		return this.#ask({ kind: "figures" });
	}

	async personalEvaluation(): Promise<undefined> {
		return undefined;
	}

	async artifacts(format: ModelFormat, facts: ModelCardFacts, personal: boolean): Promise<ModelArtifact[]> {
		if (personal) throw this.#noPersonal();
		return await this.#ask({ kind: "artifacts", format: fittingFormat(format, this.formats), facts });
	}

	fileHashes(): Promise<Record<string, string>> {
		return this.#ask({ kind: "fileHashes" });
	}

	async portable(personal: boolean): Promise<PortableModel> {
		if (personal) throw this.#noPersonal();
		return { spec: this.#source.spec, state: await this.#source.state() };
	}

	async predict(rows: readonly PredictedRow[], personal: boolean): Promise<Predictions> {
		if (personal) throw this.#noPersonal();
		const { description } = this.#source.spec.data;
		const outputs = await this.#ask({ kind: "predict", codes: codesOf(rows, description) });
		return namedPredictions(outputs, rows.length, description);
	}

	async #ask<Question extends TreeRequest>(question: Question): Promise<TreeAnswers[Question["kind"]]> {
		const { spec } = this.#source;
		const task = {
			spec,
			state: await this.#source.state(),
			header: this.#options.header(spec.data),
			question,
		};
		return (await this.#options.onTrees(task)) as TreeAnswers[Question["kind"]];
	}

	#noPersonal(): Error {
		const { jobId, spec } = this.#source;
		return noPersonalModel(jobId, `${spec.model.kind} trains a single global model; omit --personal`);
	}
}
