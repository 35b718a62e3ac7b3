/** Where the predictions and outcomes of an analysis come from: a column, coefficients, or the study's stored model. */
import { AlthingError } from "#crypto/error.ts";
import type { StudySetting } from "../../contract/table.ts";
import { openCoefficients } from "./coefficients.ts";
import type { Source } from "./contract.ts";
import type { SourceSpec } from "./keys.ts";
import { openScoreColumn } from "./scoreColumn.ts";
import { openStoredModel } from "./storedModel.ts";

export type { Source } from "./contract.ts";
export { type SourceSpec, sourceKeys } from "./keys.ts";

/** @throws AlthingError `job.invalid` */
export function openSource(spec: SourceSpec, setting: StudySetting): Source {
	const { score, outcome, coefficients, horizons } = spec;
	const requireNone = (keys: readonly (keyof SourceSpec)[], because: string) => {
		const given = keys.find((key) => spec[key] !== undefined);
		if (given !== undefined) throw new AlthingError("job.invalid", `${because}. Remove \`${given}\`.`);
	};
	if (coefficients !== undefined) {
		requireNone(
			["score", "outcome", "scoreType"],
			"`coefficients` already defines the predictions and the outcome",
		);
		return openCoefficients(coefficients, horizons, setting);
	}
	if (score !== undefined && outcome !== undefined)
		return openScoreColumn({ ...spec, score, outcome }, setting);
	if (score !== undefined || setting.predictions === undefined)
		throw new AlthingError(
			"job.invalid",
			"Give `score` and `outcome`, or `coefficients`. For a stored model, run `althing model evaluate JOB --federation` with --exact or --epsilon.",
		);
	requireNone(
		["outcome", "scoreType", "horizons"],
		"The study's `predictions` key already defines what the model predicts",
	);
	return openStoredModel(setting.predictions);
}
