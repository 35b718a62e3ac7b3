/** Evaluates a study's fit on this organization's records. A study has no test set, so all records are used. */
import { AlthingError } from "../../../crypto/error.ts";
import { effectiveSchema } from "../../../src/data/derivation/effectiveSchema.ts";
import { evaluationKeys } from "../../../src/data/derivation/narrowing.ts";
import { isSameShape } from "../../../src/jobs/keys/describedRecords.ts";
import { actorOf, type CallContext } from "../../api/call.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { LocalEvaluation, LocalEvaluationRequest } from "../../api/jobs/evaluation.ts";
import { ownsData } from "../../api/roles.ts";
import { dataUsed } from "../../data/auditEntries.ts";
import type { Datasets } from "../../data/datasets.ts";
import { accountOf, trainerOf } from "../../data/registered.ts";
import type { FoundFit } from "../../models/fits/studyFits.ts";

interface Parts {
	readonly audit: Pick<AuditLog, "append">;
	readonly datasets: Pick<Datasets, "get" | "require" | "source" | "streams">;
}

const APPARENT =
	"This is apparent performance. The study was fitted on these records, including the test set, so the model will probably perform worse on new records. For an honest estimate, evaluate on another dataset, or add a `validation` analysis to the study.";
const OTHER_RECORDS =
	"All records of this dataset were used. If any of them were in the study, this is partly apparent performance.";
const UNWEIGHTED = "The metrics do not use the analysis's weights.";

/** @throws AlthingError `rpc.forbidden`, `evaluation.*`, `model.cannot_predict`, `data.*` */
export async function evaluateFit(
	{ id, detail, ...fit }: FoundFit,
	request: LocalEvaluationRequest,
	{ caller }: CallContext,
	{ audit, datasets }: Parts,
): Promise<LocalEvaluation> {
	const { role } = caller;
	if (!ownsData(role))
		throw new AlthingError(
			"rpc.forbidden",
			`The role ${role} may not evaluate a study's fit, because exact metrics can reveal single records. Ask a privacy officer, or run \`althing model show ${id}\` for what the study released.`,
			{ role },
		);
	const unsupported = (["by", "against", "againstColumn", "personal"] as const).find((key) => request[key]);
	if (unsupported !== undefined)
		throw new AlthingError(
			"evaluation.not_for_fits",
			`A study's fit cannot be evaluated with \`${unsupported}\`. Evaluate each model on its own, and each group with \`where\`.`,
		);

	const { data } = fit.job;
	const set = datasets.require(request.dataset ?? data.set);
	const keys = evaluationKeys(data.description, { where: request.where });
	const description =
		trainerOf(set) === undefined ? effectiveSchema(set.description, keys, "statistics") : undefined;
	if (description === undefined || !isSameShape(data.description, description))
		throw new AlthingError(
			"evaluation.other_records",
			`Model ${id} was fitted on a schema that differs from that of dataset ${set.name}. Choose a dataset with the study's schema.`,
			{ model: id },
		);

	await audit.append(dataUsed(set, "evaluation", { actor: actorOf(caller) }, description));
	const job = { ...fit.job, data: { ...data, description } };
	const performance = await datasets.streams.measureFit(datasets.source(set.name, description), {
		...fit,
		job,
	});

	const studied = datasets.get(data.set);
	const isApparent = studied !== undefined && accountOf(studied) === accountOf(set);
	return {
		model: id,
		dataset: set.name,
		...(set.description.person !== undefined && { unit: "person" }),
		...performance,
		...(isApparent && { apparent: true }),
		notes: [
			isApparent ? APPARENT : OTHER_RECORDS,
			...(fit.job.analyses[fit.index]!.weights ? [UNWEIGHTED] : []),
		],
	};
}

/** Returns the error for a federated evaluation of a fit. */
export function refuseFederatedFit({ id }: FoundFit): AlthingError {
	return new AlthingError(
		"evaluation.not_for_fits",
		`Model ${id} is a study's fit, which has used the members' test sets. To measure it across the federation, run a study with a \`validation\` analysis of its formula.`,
		{ model: id },
	);
}
