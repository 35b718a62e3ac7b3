/** Answers `model.evaluate` for a study's fit. A study has no test set, so this is a validation on all records. */
import { AlthingError } from "#crypto/error.ts";
import { describeTask } from "#src/analysis/validation/scorer.ts";
import { selectMeasures } from "#src/analysis/validation/testBlocks.ts";
import type { CallContext } from "../../api/call.ts";
import type { LocalEvaluation, LocalEvaluationRequest } from "../../api/jobs/evaluation.ts";
import { OWN_MODEL } from "../../api/jobs/ownModel.ts";
import { ownsData } from "../../api/roles.ts";
import { accountOf } from "../../data/registered.ts";
import type { FoundFit } from "../../models/fits/studyFits.ts";
import { describeFit, openDataset, sortThresholds, type ValidationParts } from "./validation.ts";

const APPARENT =
	"This is apparent performance. The study was fitted on these records, including the test set, so the model will probably perform worse on new records. For a realistic estimate, pass a file of new records to --data, or add a `validation` analysis to the study.";
const OTHER_RECORDS =
	"All records of this dataset were used. If any of them were in the study, this is partly apparent (in-sample) performance.";

/** @throws AlthingError `rpc.forbidden`, `evaluation.*`, `model.cannot_predict`, `data.*` */
export async function evaluateFit(
	fit: FoundFit,
	request: LocalEvaluationRequest,
	context: CallContext,
	parts: Pick<ValidationParts, "audit" | "datasets">,
): Promise<LocalEvaluation> {
	const { role } = context.caller;
	if (!ownsData(role))
		throw new AlthingError(
			"rpc.forbidden",
			`The role ${role} may not evaluate a study's fit, because exact metrics can reveal single records. Ask a privacy officer, or run \`althing model show ${fit.id}\` for what the study released.`,
			{ role },
		);
	const unsupported = (["personal", "by", "against", "againstColumn"] as const).find((key) => request[key]);
	if (unsupported !== undefined)
		throw new AlthingError(
			"evaluation.not_for_fits",
			`A study's fit cannot be evaluated with \`${unsupported}\`. ${adviseOnUnsupported(request)}`,
		);

	const { datasets } = parts;
	const validated = describeFit(fit);
	const records = await openDataset(request.dataset, validated, context, parts);
	const set = datasets.require(request.dataset ?? validated.data.set);
	const task = {
		...records,
		model: validated.model,
		where: request.where,
		horizons: request.horizons,
		weights: request.weights,
		thresholds: sortThresholds(request.thresholds),
	};
	const { predicts, performance, notes } = await datasets.streams.validate(task, context.signal);

	const studied = datasets.get(validated.data.set);
	const isApparent = studied !== undefined && accountOf(studied) === accountOf(set);
	return {
		model: fit.id,
		dataset: set.name,
		...(performance.persons !== undefined && { unit: "person" }),
		records: performance.persons ?? performance.records,
		measures: selectMeasures(performance.measures),
		performance: { ...describeTask(predicts), ...performance },
		...(isApparent && { apparent: true }),
		notes: [isApparent ? APPARENT : OTHER_RECORDS, ...notes],
	};
}

/** Returns the error for a federated evaluation of a fit. */
export function refuseFederatedFit({ id }: FoundFit): AlthingError {
	return new AlthingError(
		"evaluation.not_for_fits",
		`Model ${id} was fitted by a study that also used the members' test sets. To evaluate it across the federation, run a study with a \`validation\` analysis of its formula.`,
		{ model: id },
	);
}

function adviseOnUnsupported({ personal, against }: LocalEvaluationRequest): string {
	if (personal) return "A study fits one model for all organizations, so omit --personal.";
	if (against === OWN_MODEL)
		return "To compare it with your own model, train one with `althing train FILE --exact`, pass the ID of that job to --against, and pass a file of other records to --data.";
	return "For subgroups and comparisons, add --all-records or pass a file to --data. You can also select each group with `where`.";
}
