/** Converts the scores of a survival model to predictions. */
import { AlthingError } from "../../crypto/error.ts";
import {
	chooseHorizons,
	describeDroppedHorizons,
	nameRisks,
	predictRisks,
	type SurvivalForm,
} from "../../src/learning/survival/survivalForm.ts";
import type { Predictions } from "../api/jobs/models.ts";

/**
 * Returns each row's risk of the event at each horizon.
 * @param scores one log hazard ratio for each row
 * @param asked by default, the model's own horizons
 * @throws AlthingError `model.bad_horizon`, `model.not_finite`
 */
export function buildRiskPredictions(
	form: SurvivalForm,
	scores: ArrayLike<number>,
	asked?: readonly number[],
): Predictions {
	const horizons = chooseHorizons(form, asked);
	const risks = predictRisks(form.baseline, scores, horizons);
	if (!risks.every(Number.isFinite))
		throw new AlthingError("model.not_finite", "The model's risks for these rows are not finite.");

	const { length } = horizons;
	const outputs = Array.from({ length: scores.length }, (_, row) => [
		...risks.subarray(row * length, (row + 1) * length),
	]);
	const warning = asked === undefined ? describeDroppedHorizons(form) : undefined;
	return { names: nameRisks(form, horizons), outputs, horizons, ...(warning && { warning }) };
}
