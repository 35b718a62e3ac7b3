/**
 * Answers `model.evaluate` for a role that may not get exact values. No exact metric is safe, however large the test
 * set: the difference between two of them, for two models or before and after a delivery, can describe one record.
 * So the answer reads no records, and repeats what the model's job has released.
 */

import { AlthingError } from "#crypto/error.ts";
import type { Role } from "../../api/common.ts";
import type { LocalEvaluation, LocalEvaluationRequest } from "../../api/jobs/evaluation.ts";
import type { LoadedModel } from "../../models/recordedModels.ts";
import { factsOf, shownMetrics } from "../../models/records.ts";

/** @throws AlthingError `rpc.forbidden` if the request needs the records, or the job released no metrics with intervals */
export function releasedEvaluation(
	request: LocalEvaluationRequest,
	{ record, spec, earlierVersion }: Pick<LoadedModel, "record" | "spec" | "earlierVersion">,
	role: Role,
): LocalEvaluation {
	const { set, description } = spec.data;
	// Every other parameter is refused, including one that is added later.
	const { job: _, dataset = set, personal = false, ...others } = request;
	const refused = [
		...Object.entries(others).flatMap(([name, value]) => (value === undefined ? [] : [name])),
		...(dataset === set ? [] : ["dataset"]),
		...(personal ? ["personal"] : []),
	];
	if (refused.length > 0) {
		throw new AlthingError(
			"rpc.forbidden",
			`The role ${role} may not evaluate a model with ${refused.map((name) => `\`${name}\``).join(" or ")}, because exact metrics can reveal single records. Ask a privacy officer, or run \`althing model show ${record.jobId.slice(0, 12)}\` for what the job released.`,
			{ role },
		);
	}

	const metrics = shownMetrics(factsOf(record), { spec, earlierVersion });
	if (metrics.testRecords === undefined || metrics.tooNoisy) {
		throw new AlthingError(
			"rpc.forbidden",
			`The role ${role} gets only the metrics that a job released, and this job has released no usable final evaluation. Ask a privacy officer, or run \`althing model show ${record.jobId.slice(0, 12)}\` for the model's card.`,
			{ role },
		);
	}

	const estimates = [
		["accuracy", metrics.accuracy, metrics.accuracyInterval],
		["auc", metrics.auc, metrics.aucInterval],
		["concordance", metrics.concordance, metrics.concordanceInterval],
		["meanAbsoluteError", metrics.meanError, metrics.meanErrorInterval],
		["r2", metrics.r2, metrics.r2Interval],
	] as const;
	const measures: LocalEvaluation["measures"] = {};
	for (const [name, value, interval] of estimates)
		if (value !== undefined && interval !== undefined) measures[name] = { value, interval };
	return {
		model: record.id,
		dataset,
		...(description.person !== undefined && { unit: "person" }),
		records: Math.round(metrics.testRecords),
		released: true,
		...(metrics.errorCap !== undefined && { errorCap: metrics.errorCap }),
		measures,
	};
}
