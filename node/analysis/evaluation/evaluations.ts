/**
 * Model evaluation. Local metrics are exact and free, because they stay on this node. Federated evaluation
 * runs as a differentially private job.
 */

import { AlthingError } from "../../../crypto/error.ts";
import {
	derivationKeysOf,
	describedColumns,
	effectiveSchema,
} from "../../../src/data/derivation/effectiveSchema.ts";
import { evaluationKeys } from "../../../src/data/derivation/narrowing.ts";
import { checkedGroups } from "../../../src/techniques/evaluation/groups.ts";
import { actorOf, type CallContext } from "../../api/call.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type {
	EvaluationService,
	FederatedEvaluationRequest,
	LocalEvaluation,
	LocalEvaluationRequest,
} from "../../api/jobs/evaluation.ts";
import type { JobService } from "../../api/jobs/jobService.ts";
import type { JobSummary } from "../../api/jobs/jobs.ts";
import { dataUsed } from "../../data/auditEntries.ts";
import type { Datasets } from "../../data/datasets.ts";
import { trainerOf } from "../../data/registered.ts";
import { type EvaluatedModels, modelName, requireSameRecords } from "../../models/evaluatedModels.ts";

interface EvaluationParts {
	readonly audit: Pick<AuditLog, "append">;
	readonly models: EvaluatedModels;
	readonly datasets: Pick<Datasets, "require" | "source" | "streams">;
	readonly jobs: Pick<JobService, "submit">;
	/** The members under the current charter. */
	readonly members: () => readonly { readonly peer: string }[];
}

export class Evaluations implements EvaluationService {
	readonly #parts: EvaluationParts;

	constructor(parts: EvaluationParts) {
		this.#parts = parts;
	}

	async evaluate(request: LocalEvaluationRequest, { caller }: CallContext): Promise<LocalEvaluation> {
		// Narrow bin edges chosen by the caller could reveal the values of single records.
		if (caller.role === "auditor" && typeof request.by === "object") {
			throw new AlthingError(
				"rpc.forbidden",
				"Auditors can group only by the categories listed in the schema. Give just the column name, or ask a privacy officer.",
			);
		}
		const { datasets, audit } = this.#parts;
		const { measured, reference, dataset, description, by } = await this.#resolved(request);
		if (caller.role === "auditor" && description.derivation !== undefined) {
			throw new AlthingError(
				"rpc.forbidden",
				"Auditors cannot evaluate a model with a cohort or derived columns, because exact metrics could single out a record. Ask a privacy officer.",
			);
		}
		const models = [await measured.model.portable(request.personal ?? false)];
		if (reference !== undefined) models.push(await reference.model.portable(false));
		await audit.append(
			dataUsed(datasets.require(dataset), "evaluation", { actor: actorOf(caller) }, description),
		);
		const testMetrics = await datasets.streams.testMetrics(datasets.source(dataset, description), {
			models,
			by,
		});
		const isByPerson = datasets.require(dataset).description.person !== undefined;
		return { model: measured.record.id, dataset, ...(isByPerson && { unit: "person" }), ...testMetrics };
	}

	async propose(request: FederatedEvaluationRequest, context: CallContext): Promise<JobSummary> {
		const { models, jobs, members } = this.#parts;
		const { epsilon, delta, unit, rowsPerPerson, sitesPerPerson, sites, maximumRecordsPerSite } = request;
		const { measured, reference, dataset, description, by } = await this.#resolved(request);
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
		const reference = against === undefined ? undefined : await models.find(against);
		const set = datasets.require(dataset ?? measured.spec.data.set);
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
