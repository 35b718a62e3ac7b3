/** Resolves the models that an evaluation refers to. */

import { AlthingError } from "../../crypto/error.ts";
import { evaluationKeys, followsDerivation } from "../../src/data/derivation/narrowing.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { isSameShape } from "../../src/jobs/keys/describedRecords.ts";
import type { Specification } from "../../src/jobs/specification.ts";
import type { ModelName } from "../../src/jobs/traits.ts";
import type { PortableModel } from "../../src/techniques/evaluation/predictor.ts";
import type { ResolvedEvaluationJob } from "../../src/techniques/evaluation/technique.ts";
import { findFamily } from "./families.ts";
import { KeptModels } from "./keptModels.ts";
import { isReleased, type LoadedModel, type RecordedModels } from "./recordedModels.ts";
import { factsOf } from "./records.ts";

export class EvaluatedModels {
	readonly #recorded: RecordedModels;

	constructor(recorded: RecordedModels) {
		this.#recorded = recorded;
	}

	/** Finds any model, for local use. See {@link RecordedModels.find}. */
	async find(name: string): Promise<LoadedModel> {
		if (this.#recorded.shown.find(name) !== undefined) return await this.findKept(name);
		await this.#recorded.recordNewest(name);
		return await this.#recorded.find(name);
	}

	/** Returns undefined unless this organization took part in the job. @param jobId the full id */
	findOfJob(jobId: string): Promise<LoadedModel | undefined> {
		return this.#recorded.ofJob(jobId);
	}

	/** Also finds a checkpoint or a job's best model, as a prediction does. See {@link KeptModels.find}. */
	findKept(name: string): Promise<LoadedModel> {
		return new KeptModels(this.#recorded).find(name);
	}

	/**
	 * Gives an evaluation job the cohort and columns of its model, and marks it if it measures a second fit. Any other job
	 * is returned unchanged.
	 */
	async withDerivation(spec: Specification): Promise<Specification> {
		const { data, model, evaluation } = spec as Partial<ResolvedEvaluationJob>;
		const loaded = model?.kind === "trained" ? await this.#findReleased(model) : undefined;
		// Admission refuses any other model, without revealing whether it exists.
		if (data === undefined || evaluation === undefined || loaded === undefined) return spec;

		const { testedFit: _, ...asked } = evaluation;
		const reference = asked.against && (await this.#findReleased(asked.against));
		const marked = { evaluation: { ...asked, ...markTestedFit([loaded, reference]) } };
		return { ...spec, ...marked, data: { ...data, ...evaluationKeys(loaded.spec.data.description, data) } };
	}

	async #findReleased({ job }: Pick<ModelName, "job">): Promise<LoadedModel | undefined> {
		const loaded = await this.#recorded.ofJob(job);
		return loaded !== undefined && isReleased(loaded) ? loaded : undefined;
	}

	/**
	 * Resolves models for other members, who may use only released global models. The error does not reveal
	 * whether any other model exists.
	 * @throws AlthingError `evaluation.not_released`, `evaluation.other_records`, `model.clustered`,
	 *   `model.missing_state`, `model.removed`
	 */
	released(names: readonly ModelName[], description: DatasetSchema): Promise<PortableModel[]> {
		return Promise.all(
			names.map(async ({ job, hash }) => {
				const loaded = await this.#findReleased({ job });
				if (loaded === undefined || modelName(loaded).hash !== hash) {
					throw new AlthingError(
						"evaluation.not_released",
						`This node has no such released global model for job ${job}. Members can jointly evaluate only models that they have finished training together.`,
						{ job },
					);
				}
				await this.#recorded.refuseRemoved(job);
				requireSameRecords(loaded, description);
				return loaded.model.portable(false);
			}),
		);
	}
}

/** Marks an evaluation in which a second fit stands in for any of these models. See `ModelFamily.hasTestedFit`. */
export function markTestedFit(models: readonly (LoadedModel | undefined)[]): { readonly testedFit?: true } {
	return models.some((one) => one !== undefined && findFamily(one.spec).hasTestedFit)
		? { testedFit: true }
		: {};
}

export function modelName({ record }: LoadedModel): ModelName {
	return { job: record.jobId, hash: factsOf(record).canonicalHash };
}

/** @throws AlthingError `evaluation.other_records` */
export function requireSameRecords({ record, spec }: LoadedModel, description: DatasetSchema): void {
	const trained = spec.data.description;
	if (isSameShape(trained, description) && followsDerivation(description, trained)) return;
	const what = isSameShape(trained, description)
		? "a different cohort or derived columns"
		: "different features or labels";
	throw new AlthingError(
		"evaluation.other_records",
		`Model ${record.id} was trained on ${what} than those of "${description.name}". Choose a dataset with the model's schema.`,
		{ model: record.id },
	);
}
