/**
 * The model service over both sources of models: trained ones, whose states are stored round by round, and the fits of
 * completed studies, which follow from their answers.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { describeEarlierVersion } from "#src/jobs/stored/release.ts";
import { findObstacle } from "#src/techniques/study/models/listFits.ts";
import type { CallContext } from "../../api/call.ts";
import { splitAnalysis } from "../../api/jobs/fitNames.ts";
import type {
	ModelDetail,
	ModelFile,
	ModelService,
	ModelSummary,
	Predictions,
} from "../../api/jobs/models.ts";
import { splitHorizons } from "../horizons.ts";
import { noPersonalModel, PERSONAL_SUFFIX } from "../jobModel.ts";
import type { Models } from "../models.ts";
import type { ModelDescription } from "../report/description.ts";
import type { FoundFit, StudyFits } from "./studyFits.ts";

type TrainedModels = ModelService & Pick<Models, "describe" | "findValidations">;

const loadUses = () => import("./fitUses.ts");

export class ModelsWithFits implements ModelService {
	readonly #trained: TrainedModels;
	readonly #fits: StudyFits;
	/** By job id. A completed study's answer never changes, and reading it opens the job. */
	readonly #summaries = new Map<string, ModelSummary[]>();

	constructor(trained: TrainedModels, fits: StudyFits) {
		this.#trained = trained;
		this.#fits = fits;
	}

	/**
	 * Returns undefined if the name is that of a trained model, which takes precedence.
	 * @throws AlthingError `model.not_found`, `model.removed`, `model.several_fits`
	 */
	findFit(name: string): Promise<FoundFit | undefined> {
		const probe = () => this.#trained.progress({ job: name }).then(() => undefined);
		return this.#route<FoundFit | undefined>(name, probe, async (fit) => fit);
	}

	async #route<Answer>(
		name: string,
		useTrained: () => Promise<Answer>,
		useFit: (fit: FoundFit) => Promise<Answer>,
	): Promise<Answer> {
		const chosen = splitAnalysis(name).analysis === undefined ? undefined : await this.#fits.find(name);
		if (chosen !== undefined) return await useFit(chosen);
		try {
			return await useTrained();
		} catch (error) {
			const fit = hasCode(error, "model.not_found") ? await this.#fits.find(name) : undefined;
			if (fit === undefined) throw error;
			return await useFit(fit);
		}
	}

	import(params: { path: string }, context: CallContext): ReturnType<ModelService["import"]> {
		return this.#trained.import(params, context);
	}

	computeCost(...given: Parameters<ModelService["computeCost"]>): ReturnType<ModelService["computeCost"]> {
		return this.#trained.computeCost(...given);
	}

	findLimit(jobId: string): ReturnType<ModelService["findLimit"]> {
		return this.#trained.findLimit(jobId);
	}

	/** Newest first. Fits that cannot predict are left out. */
	async list(context: CallContext): Promise<ModelSummary[]> {
		const models = await this.#trained.list(context);
		for (const { id, state } of await this.#fits.listStudies())
			if (state === "completed") models.push(...(await this.#summarize(id)));
		return models.sort((a, b) => Date.parse(b.createdAt) - Date.parse(a.createdAt));
	}

	async #summarize(jobId: string): Promise<ModelSummary[]> {
		const known = this.#summaries.get(jobId);
		if (known !== undefined) return known;

		// One study that cannot be read must not hide all other models. Its own commands report the error.
		const fits = await this.#fits.listFits(jobId).catch((error: unknown) => {
			if (error instanceof AlthingError) return undefined;
			throw error;
		});
		if (fits === undefined) return [];
		const { summarizeFit } = await loadUses();
		const summaries = fits.filter(({ result }) => findObstacle(result) === undefined).map(summarizeFit);
		this.#summaries.set(jobId, summaries);
		return summaries;
	}

	show(params: { job: string }, context: CallContext): Promise<ModelDetail> {
		return this.#route(
			params.job,
			() => this.#trained.show(params, context),
			async (fit) => (await loadUses()).showFit(fit, await this.#findValidations(fit)),
		);
	}

	/** Returns what the model's report is written from. */
	describe(name: string, hasEffects: boolean): Promise<ModelDescription> {
		return this.#route(
			name,
			() => this.#trained.describe(name, hasEffects),
			async (fit) => (await loadUses()).describeFitFor("report", fit, await this.#findValidations(fit)),
		);
	}

	/** A study names its model itself, and no member checks that the name fits the model that came with it. */
	async #findValidations(fit: FoundFit): ReturnType<Models["findValidations"]> {
		const studies = await this.#trained.findValidations({ id: fit.id, job: fit.detail.id });
		if (studies.length === 0) return [];
		const { packModel } = await import("#src/analysis/validation/packedModel.ts");
		const digest = toHex(sha256(packModel({ fit })));
		return studies.filter(({ spec }) => Object(spec.predictions).digest === digest);
	}

	progress(params: { job: string }): ReturnType<ModelService["progress"]> {
		return this.#route(
			params.job,
			() => this.#trained.progress(params),
			async ({ id, detail }) => ({
				id,
				job: detail.id,
				versionWarning: describeEarlierVersion(detail.earlierVersion),
			}),
		);
	}

	artifacts(
		params: Parameters<ModelService["artifacts"]>[0],
		context: CallContext,
	): Promise<readonly ModelFile[]> {
		const { model, horizons } = splitHorizons(params.model);
		const isPersonal = model.endsWith(PERSONAL_SUFFIX);
		return this.#route<readonly ModelFile[]>(
			isPersonal ? model.slice(0, -PERSONAL_SUFFIX.length) : model,
			() => this.#trained.artifacts(params, context),
			async (fit) => {
				if (isPersonal) throw refusePersonal(fit);
				const files = (await loadUses()).exportFit(
					fit,
					{ format: params.format, horizons },
					await this.#findValidations(fit),
				);
				return files.map((file) => ({ ...file, model: fit.id, job: fit.detail.id }));
			},
		);
	}

	predict(params: Parameters<ModelService["predict"]>[0], context: CallContext): Promise<Predictions> {
		return this.#route(
			params.job,
			() => this.#trained.predict(params, context),
			async (fit) => {
				if (params.personal) throw refusePersonal(fit);
				return (await loadUses()).applyFit(fit, params);
			},
		);
	}
}

function refusePersonal({ detail }: FoundFit): AlthingError {
	return noPersonalModel(detail.id, "a study fits one model for all organizations; omit --personal");
}
