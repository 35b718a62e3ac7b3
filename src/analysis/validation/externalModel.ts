/** A model that no job has made: a regression that is given by its coefficients, or a column of scores. */
import { AlthingError } from "#crypto/error.ts";
import { labelName } from "../../data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import type { SourceSpec } from "../../techniques/study/performance/sources/keys.ts";

interface Request extends Omit<SourceSpec, "score"> {
	readonly job?: string | undefined;
	readonly scoreColumn?: string | undefined;
}

/** @throws AlthingError `rpc.invalid_params` unless a request names exactly one model */
export function requireOneModel({ job, coefficients, scoreColumn, outcome, scoreType }: Request): void {
	if ([job, coefficients, scoreColumn].filter((one) => one !== undefined).length !== 1)
		throw new AlthingError(
			"rpc.invalid_params",
			"Name exactly one model: a job, coefficients or a score column.",
		);
	if (scoreColumn === undefined && (outcome ?? scoreType) !== undefined)
		throw new AlthingError(
			"rpc.invalid_params",
			"`outcome` and `scoreType` apply only to `scoreColumn`. Leave them out.",
		);
}

/**
 * Returns the keys with which an analysis names the request's model.
 * @throws AlthingError `rpc.invalid_params` for a score without an outcome
 */
export function buildSourceKeys(request: Request, schema: Pick<DatasetSchema, "label">): SourceSpec {
	const { coefficients, scoreColumn: score, scoreType, horizons } = request;
	if (score === undefined) return { coefficients, horizons };
	const outcome = request.outcome ?? labelName(schema);
	if (outcome !== undefined) return { score, outcome, scoreType, horizons };
	throw new AlthingError(
		"rpc.invalid_params",
		"The records have no label, so the score needs an outcome. Name its column with --outcome, or write `Surv(time, event)` there.",
	);
}
