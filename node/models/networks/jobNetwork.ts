/**
 * A job's neural network or regression model: the global model (one per cluster in clustered jobs) and this
 * organization's personal model.
 */

import { releaseBuffer } from "#crypto/encoding/releaseMemory.ts";
import { AlthingError } from "#crypto/error.ts";
import type { Figure } from "#src/charts/figure.ts";
import type { CategoryName } from "#src/data/features/codeNames.ts";
import { FeatureEncoder } from "#src/data/features/featureEncoder.ts";
import { createModelCard, type ModelCardFacts } from "#src/learning/formats/modelCard.ts";
import { joinTensors, type TrainedModel } from "#src/learning/formats/trainedModel.ts";
import { parameterCount } from "#src/learning/model.ts";
import type { RiskRequest } from "#src/learning/survival/onnxRisks.ts";
import { addSurvivalFacts } from "#src/learning/survival/survivalCard.ts";
import type { PortableModel } from "#src/techniques/evaluation/predictor.ts";
import { planAdditive } from "#src/techniques/training/additive/additiveRound.ts";
import { readSurvivalForm } from "#src/techniques/training/additive/survival/survivalModel.ts";
import { findAdapter } from "#src/techniques/training/job/adapterChoice.ts";
import { isAdditive } from "#src/techniques/training/job/additiveChoice.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { clustersOf } from "#src/techniques/training/job/personalizationChoice.ts";
import { modelOf } from "#src/techniques/training/plan/plan.ts";
import { trainedPart } from "#src/techniques/training/release/appendedSums.ts";
import { canonicalHash } from "#src/techniques/training/release/canonicalHash.ts";
import {
	decodeGlobalState,
	type GlobalState,
	withNetwork,
} from "#src/techniques/training/release/globalState.ts";
import { fittingFormat, networkFormats, survivalFormats } from "../../api/jobs/modelFormats.ts";
import type { ModelArtifact, ModelFormat, PredictedRow, Predictions } from "../../api/jobs/models.ts";
import { CARD_FILE, hashesOf, qualityFiles } from "../exportedFiles.ts";
import {
	type HeaderOptions,
	type JobModel,
	type ModelIdentity,
	type ModelSource,
	noPersonalModel,
} from "../jobModel.ts";
import type { ModelDescription } from "../report/description.ts";
import { buildRiskPredictions } from "../riskPredictions.ts";
import { featuresOf, predictionsOf } from "../rows.ts";
import { applyExportedUsage, applyUsage } from "../usage.ts";
import { describeNetwork } from "./description.ts";
import { type Encoders, embeddedFeatures } from "./embeddedInputs.ts";
import type { ExplainedNetwork } from "./explanation.ts";
import { globalModelLimits, type PersonalModel, personalCardFacts, personalModelOf } from "./personal.ts";

export interface NetworkOptions extends HeaderOptions {
	/** Needed for models of text or images. */
	readonly encoders?: Encoders;
	/** Computes the model's outputs for scaled features, in the worker pool. */
	readonly predict: (
		spec: ResolvedJobSpec,
		parameters: Float32Array,
		features: Float32Array,
		form?: "predict" | "logits",
	) => Promise<Float32Array>;
	/** Returns this organization's encoded local state for a job. */
	readonly own: (jobId: string) => Promise<Uint8Array | undefined>;
}

export class JobNetwork implements JobModel {
	readonly formats: readonly ModelFormat[];
	readonly isCommon: boolean;
	readonly hasHorizons: boolean;
	readonly #source: ModelSource<ResolvedJobSpec>;
	readonly #options: NetworkOptions;

	constructor(source: ModelSource<ResolvedJobSpec>, options: NetworkOptions) {
		this.#source = source;
		this.#options = options;
		// Of a trainer's model, the node has only the weights.
		const formats = source.spec.model.kind === "trainer" ? (["safetensors"] as const) : networkFormats;
		this.hasHorizons = source.spec.data.description.label.kind === "survival";
		this.formats = this.hasHorizons ? survivalFormats : formats;
		// With gossip, every participant has its own model.
		this.isCommon = source.spec.training.schedule !== "gossip";
	}

	async identity(known?: Uint8Array): Promise<ModelIdentity> {
		const { spec } = this.#source;
		const model = modelOf(spec);
		if (known !== undefined) return { hash: known, parameterCount: parameterCount(model) };

		const { parameters } = await this.#state();
		const hash = canonicalHash(spec, model, parameters);
		// This buffer is as large as the model, and was needed only for the hash.
		releaseBuffer(parameters);
		return { hash, parameterCount: parameterCount(model) };
	}

	async describe(facts: ModelCardFacts): Promise<ModelDescription> {
		const [common] = await this.#common();
		const risks = await this.#readRisks();
		const card = createModelCard(
			trainedPart(this.#source.spec, common),
			this.#facts(facts, undefined, risks),
		);
		releaseBuffer(common.parameters);
		return describeNetwork(card);
	}

	async personalEvaluation(): ReturnType<JobModel["personalEvaluation"]> {
		const personal = await this.#personal();
		return personal && { ...personal.evaluation };
	}

	async artifacts(
		format: ModelFormat,
		facts: ModelCardFacts,
		personal: boolean,
		showsOwnMetrics: boolean,
		horizons?: readonly number[],
		names?: readonly CategoryName[],
	): Promise<ModelArtifact[]> {
		const risks = await this.#readRisks(horizons);
		const fitting = fittingFormat(format, risks ? survivalFormats : networkFormats);
		const own = personal ? await this.#requirePersonal() : undefined;
		const trained = own?.trained ?? trainedPart(this.#source.spec, await this.#requireOnlyCommon());
		const description = applyExportedUsage(this.#source);
		const { artifactsOf } = await import("./artifacts.ts");
		const shown = own === undefined || showsOwnMetrics ? own : { ...own, evaluation: undefined };
		const extras = { risks, adapter: findAdapter(this.#source.spec) };
		if (own !== undefined) {
			const cardOf = (files: Record<string, string>) => this.#facts({ ...facts, files }, shown);
			return artifactsOf(trained, fitting, description, cardOf, { adapter: extras.adapter });
		}

		const { exportedExplanation } = await import("./explanation.ts");
		const { section: explanation, files: effects } = await exportedExplanation(await this.#explained(names));
		const pictures = [...qualityFiles(facts), ...effects];
		const all = artifactsOf(
			trained,
			fitting,
			description,
			(files) =>
				this.#facts({ ...facts, explanation, files: { ...files, ...hashesOf(pictures) } }, undefined, risks),
			extras,
		);
		return all.toSpliced(
			all.findIndex(({ name }) => name === CARD_FILE),
			0,
			...pictures,
		);
	}

	async figures(names?: readonly CategoryName[]): Promise<Figure[]> {
		const { networkFigures } = await import("./explanation.ts");
		return await networkFigures(await this.#explained(names));
	}

	/** Only an additive model has a weight for each bucket. */
	async listLearnedBuckets(): Promise<number[][] | undefined> {
		const { additive } = await this.#storedState();
		if (additive === undefined) return undefined;
		const axes = (additive.cells?.kept ?? []).flatMap((group) => group.axes);
		return new FeatureEncoder(this.#source.spec.data.description.features).layout.map(({ firstBit }) =>
			axes.flatMap((axis) => (axis.kind === "buckets" && axis.firstBit === firstBit ? axis.buckets : [])),
		);
	}

	async #explained(names: ExplainedNetwork["names"]): Promise<ExplainedNetwork> {
		const { spec } = this.#source;
		const state = await this.#state();
		const header = this.#options.header(spec.data);
		return {
			spec,
			state,
			header,
			names,
			logits: (features) => this.#options.predict(spec, state.parameters, features, "logits"),
		};
	}

	async #state(): Promise<GlobalState> {
		const { spec } = this.#source;
		const state = await this.#storedState();
		return isAdditive(spec)
			? withNetwork({ model: modelOf(spec), additive: planAdditive(spec) }, state)
			: state;
	}

	async #storedState(): Promise<GlobalState> {
		const { spec } = this.#source;
		return decodeGlobalState(
			await this.#source.state(),
			clustersOf(spec.personalization) * parameterCount(modelOf(spec)),
		);
	}

	/** Returns what turns the network's output into risks, or undefined if it is not a survival model. */
	async #readRisks(horizons?: readonly number[]): Promise<RiskRequest | undefined> {
		if (!this.hasHorizons) return undefined;
		const { additive } = await this.#storedState();
		return { form: readSurvivalForm(this.#source.spec.data.description, additive)!, horizons };
	}

	async fileHashes(): Promise<Record<string, string> | undefined> {
		const { fileHashesOf } = await import("./artifacts.ts");
		const trained = await this.onlyCommon();
		if (trained === undefined) return undefined;

		const { spec } = this.#source;
		const hashes = await fileHashesOf(trainedPart(spec, trained), applyExportedUsage(this.#source), {
			risks: await this.#readRisks(),
			adapter: findAdapter(spec),
		});
		releaseBuffer(trained.parameters);
		return hashes;
	}

	async portable(personal: boolean): Promise<Extract<PortableModel, { parameters: unknown }>> {
		const { parameters } = personal
			? (await this.#requirePersonal()).trained
			: await this.#requireOnlyCommon();
		const risks = await this.#readRisks();
		const { spec, usage } = this.#source;
		return { spec, parameters, clampedTo: usage?.clampedTo, ...(risks && { form: risks.form }) };
	}

	async predict(
		rows: readonly PredictedRow[],
		personal: boolean,
		horizons?: readonly number[],
	): Promise<Predictions> {
		const { spec } = this.#source;
		const description = applyUsage(this.#source);
		const { encoders } = this.#options;
		const features = encoders
			? await embeddedFeatures(rows, description, encoders)
			: featuresOf(rows, description);
		const { parameters, form } = await this.portable(personal);
		const outputs = await this.#options.predict(spec, parameters, features);
		return form
			? buildRiskPredictions(form, outputs, horizons)
			: predictionsOf(outputs, rows.length, description);
	}

	/** Returns the personal model's parameters if the job has one, and otherwise the global model's. */
	async parameters(): Promise<Float32Array> {
		return ((await this.#personal())?.trained ?? (await this.#common())[0]).parameters;
	}

	/** Returns the single global model, or undefined for a clustered job. */
	async onlyCommon(): Promise<TrainedModel | undefined> {
		const [only, ...others] = await this.#common();
		return others.length === 0 ? only : undefined;
	}

	async #requireOnlyCommon(): Promise<TrainedModel> {
		const only = await this.onlyCommon();
		if (only !== undefined) return only;
		const { jobId, spec } = this.#source;
		throw new AlthingError(
			"model.clustered",
			`Job ${jobId} trains ${clustersOf(spec.personalization)} global models. Use --personal to get the one that fits this organization's records.`,
			{ job: jobId },
		);
	}

	/** Returns the global models. There is one, unless the job is clustered. */
	async #common(): Promise<readonly [TrainedModel, ...TrainedModel[]]> {
		const { spec } = this.#source;
		const model = modelOf(spec);
		const clusters = clustersOf(spec.personalization);
		const count = parameterCount(model);
		const { parameters } = await this.#state();
		return Array.from({ length: clusters }, (_, cluster) => ({
			model,
			parameters: parameters.subarray(cluster * count, (cluster + 1) * count),
		})) as [TrainedModel, ...TrainedModel[]];
	}

	async #personal(): Promise<PersonalModel | undefined> {
		const { jobId, spec } = this.#source;
		if (spec.personalization === undefined) return undefined;
		const own = await this.#options.own(jobId);
		if (own === undefined) return undefined;
		const common = await this.#common();
		return personalModelOf(spec, joinTensors(common.map(({ parameters }) => parameters)), own);
	}

	async #requirePersonal(): Promise<PersonalModel> {
		const personal = await this.#personal();
		if (personal !== undefined) return personal;
		throw noPersonalModel(
			this.#source.jobId,
			this.#source.spec.personalization === undefined
				? "the job file does not set personalization.method"
				: "this organization has not completed a round yet, or the job uses fine_tuning and has not finished",
		);
	}

	#facts(facts: ModelCardFacts, personal: PersonalModel | undefined, risks?: RiskRequest): ModelCardFacts {
		const { spec } = this.#source;
		if (risks !== undefined) return addSurvivalFacts(facts, risks);
		if (personal !== undefined) return personalCardFacts(spec, facts, personal.evaluation);
		return { ...facts, limits: [...facts.limits, ...globalModelLimits(spec)] };
	}
}
