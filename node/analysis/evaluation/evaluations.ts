/**
 * Model evaluation. Local metrics are exact and free, because only the data's owner gets them. Federated
 * evaluation runs as a differentially private job.
 */

import { AlthingError } from "#crypto/error.ts";
import type { Rival } from "#src/analysis/comparison/localComparison.ts";
import { findFittedWeights } from "#src/analysis/validation/packedModel.ts";
import { derivationKeysOf, describedColumns, effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { evaluationKeys } from "#src/data/derivation/narrowing.ts";
import { type DatasetSchema, labelNamesOf } from "#src/data/schema.ts";
import { checkedGroups } from "#src/techniques/evaluation/groups.ts";
import { refuseSurvivalLabel } from "#src/techniques/evaluation/measurableLabel.ts";
import { actorOf, type CallContext } from "../../api/call.ts";
import type {
	EvaluationService,
	FederatedEvaluationRequest,
	LocalEvaluation,
	LocalEvaluationRequest,
} from "../../api/jobs/evaluation.ts";
import type { JobService } from "../../api/jobs/jobService.ts";
import type { JobSummary } from "../../api/jobs/jobs.ts";
import { OWN_MODEL } from "../../api/jobs/ownModel.ts";
import type { Validation, ValidationRequest } from "../../api/jobs/validation.ts";
import { ownsData } from "../../api/roles.ts";
import type { Budgets } from "../../budget/budgets.ts";
import { dataUsed } from "../../data/auditEntries.ts";
import { type RegisteredDataset, trainerOf } from "../../data/registered.ts";
import { mayHaveTrainedOn, type Training } from "../../data/trainingSplit.ts";
import { markTestedFit, modelName, requireSameRecords } from "../../models/evaluatedModels.ts";
import { requireHorizons } from "../../models/horizons.ts";
import type { LoadedModel } from "../../models/recordedModels.ts";
import { requireEvaluatedDataset } from "./evaluatedDataset.ts";
import { evaluateFit, refuseFederatedFit } from "./fitEvaluation.ts";
import { releasedEvaluation } from "./releasedEvaluation.ts";
import { unseenRecords } from "./trainedSplit.ts";
import { sortThresholds, type ValidationParts, validate } from "./validation.ts";
import { describeSelfComparison } from "./validationNotes.ts";

interface EvaluationParts extends ValidationParts {
	readonly budgets: Pick<Budgets, "ledger">;
	readonly jobs: Pick<JobService, "submit">;
	/** The members under the current charter. */
	readonly members: () => readonly { readonly peer: string }[];
}

export class Evaluations implements EvaluationService {
	readonly #parts: EvaluationParts;

	constructor(parts: EvaluationParts) {
		this.#parts = parts;
	}

	async evaluate(request: LocalEvaluationRequest, context: CallContext): Promise<LocalEvaluation> {
		const fit = await this.#parts.findFit?.(request.job);
		if (fit !== undefined) return evaluateFit(fit, request, context, this.#parts);

		const { caller } = context;
		if (!ownsData(caller.role)) {
			const loaded = await this.#parts.models.find(request.job);
			return { ...releasedEvaluation(request, loaded, caller.role), ...markTestedFit([loaded]) };
		}

		const { datasets, audit } = this.#parts;
		const { measured, reference, dataset, description, by } = await this.#resolved(request);
		const { horizons } = request;
		const thresholds = sortThresholds(request.thresholds);
		requireHorizons(measured.model, horizons);
		if (thresholds !== undefined && description.label.kind !== "class")
			throw new AlthingError("rpc.invalid_params", "Only a classifier has thresholds. Leave them out.");
		const registered = datasets.require(dataset);
		const models = [await measured.model.portable(request.personal ?? false)];
		if (reference !== undefined) models.push(await reference.model.portable(false));
		const rival = rivalOf(
			request,
			description,
			reference && { name: reference.record.id, model: models[1]! },
		);
		const { notes, ...split } = this.#testSetFor(
			rival,
			registered,
			reference ? [measured, reference] : [measured],
		);

		const scores = rival?.kind === "column" ? [rival.name] : [];
		await audit.append(dataUsed(registered, "evaluation", { actor: actorOf(caller) }, description, scores));
		const set = datasets.source(dataset, description);
		const compared =
			rival &&
			(await datasets.streams.comparison({
				set,
				question: { model: models[0]!, rival, thresholds },
				...split,
			}));
		const weights = request.weights ?? findFittedWeights({ trained: measured });
		const testMetrics = await datasets.streams.testMetrics(set, {
			models,
			by,
			thresholds,
			horizons,
			weights,
		});
		const isSameModel = reference?.record.id === measured.record.id && !request.personal;
		return {
			model: measured.record.id,
			dataset,
			...(registered.description.person !== undefined && { unit: "person" }),
			...testMetrics,
			...markTestedFit([measured, reference]),
			comparison: compared && {
				...compared,
				...(isSameModel && { summary: describeSelfComparison(measured.record.id) }),
				notes: [...compared.notes, ...notes],
			},
			...(rival === undefined && notes.length > 0 && { notes }),
		};
	}

	validate(request: ValidationRequest, context: CallContext): Promise<Validation> {
		return validate(request, context, this.#parts);
	}

	/** Two jobs may have split the records in two ways, so their models are compared on the dataset's own test set. */
	#testSetFor(rival: Rival | undefined, set: RegisteredDataset, models: readonly LoadedModel[]) {
		if (rival !== undefined && rival.kind !== "model")
			return unseenRecords(set, this.#trainingOf(models[0]!));
		const notes = models
			.filter((model) => mayHaveTrainedOn(set, this.#trainingOf(model)))
			.map(
				({ record }) =>
					`Model ${record.id} was trained with a different train/test split or before the records were replaced, so it may have seen test records.`,
			);
		return { notes };
	}

	#trainingOf({ record, spec }: LoadedModel): Training {
		const { budgets, datasets } = this.#parts;
		return {
			charged: budgets.ledger.registrationOfJob(record.jobId),
			dataset: datasets.get(spec.data.set),
			finishedAt: record.createdAt,
		};
	}

	async propose(request: FederatedEvaluationRequest, context: CallContext): Promise<JobSummary> {
		const { models, jobs, members, findFit } = this.#parts;
		const fit = await findFit?.(request.job);
		if (fit !== undefined) throw refuseFederatedFit(fit);

		const { epsilon, delta, unit, rowsPerPerson, sitesPerPerson, sites, maximumRecordsPerSite } = request;
		const { measured, reference, dataset, description, by } = await this.#resolved(request);
		// The job's own check comes too late, because its keys cannot name a time and an event.
		refuseSurvivalLabel(description);
		const [model, against] = [modelName(measured), reference && modelName(reference)];
		// Every member will run the same check.
		await models.released(against ? [model, against] : [model], description);
		const evaluation = {
			...(against && { against }),
			...(by && { by }),
			sites: sites ? members().map(({ peer }) => peer) : [],
			privacy: {
				epsilon,
				delta,
				...(unit && { unit }),
				...(rowsPerPerson && { rowsPerPerson }),
				...(sitesPerPerson && { sitesPerPerson }),
			},
			...(maximumRecordsPerSite === undefined ? {} : { maximumRecordsPerSite }),
		};
		const name = `evaluate-${measured.record.id}`;
		return jobs.submit(
			{
				spec: {
					name,
					technique: "query",
					data: { set: dataset, ...derivationKeysOf(description) },
					model: { kind: "trained", ...model },
					evaluation,
				},
			},
			context,
		);
	}

	async #resolved({ job, against, dataset, where, by }: LocalEvaluationRequest) {
		const { models, datasets } = this.#parts;
		const measured = await models.find(job);
		const reference = against === undefined || against === OWN_MODEL ? undefined : await models.find(against);
		const set = requireEvaluatedDataset(datasets, dataset, measured.spec.data.set);
		if (trainerOf(set) !== undefined) {
			throw new AlthingError(
				"evaluation.other_records",
				`Dataset ${set.name} is held by a trainer, so the node cannot read its records. Evaluate the model in the trainer.`,
				{ dataset: set.name },
			);
		}
		const description = effectiveSchema(
			set.description,
			evaluationKeys(measured.spec.data.description, { where }),
			"model",
		);
		requireSameRecords(measured, description);
		if (reference !== undefined) requireSameRecords(reference, description);
		return {
			measured,
			reference,
			dataset: set.name,
			description,
			by: by === undefined ? undefined : checkedGroups(by, describedColumns(description, set.columns)),
		};
	}
}

/** @throws AlthingError `rpc.invalid_params`, `evaluation.bad_column` */
function rivalOf(
	{ against, againstColumn: column }: LocalEvaluationRequest,
	{ label }: DatasetSchema,
	reference: Omit<Extract<Rival, { kind: "model" }>, "kind"> | undefined,
): Rival | undefined {
	if (label.kind === "survival" && (against ?? column) !== undefined)
		throw new AlthingError(
			"rpc.invalid_params",
			"A survival model cannot be compared on a test set. Compare it on new records, with --data FILE or --all-records.",
		);
	if (column === undefined)
		return against === OWN_MODEL ? { kind: "own" } : reference && { kind: "model", ...reference };
	if (against !== undefined)
		throw new AlthingError("rpc.invalid_params", "Give either `against` or `againstColumn`, not both.");
	const { length: classes } = labelNamesOf(label);
	if (classes <= 2) return { kind: "column", name: column };
	throw new AlthingError(
		"evaluation.bad_column",
		`One column cannot hold the scores of ${classes} classes. Compare against \`own\` instead.`,
		{ column },
	);
}
