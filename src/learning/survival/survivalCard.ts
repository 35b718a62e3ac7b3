/** What every survival model's card says about its outputs and its assumptions. */
import type { ModelCardFacts } from "../formats/modelCard.ts";
import type { RiskRequest } from "./onnxRisks.ts";
import { describeDroppedHorizons, describeRisks } from "./survivalForm.ts";

const ASSUMPTIONS =
	"The model assumes proportional hazards and non-informative censoring. Competing events are treated as censoring, so the predicted risks are higher than the proportion of records that will have the event.";

/** Adds the outputs and the limits of a survival model. */
export function addSurvivalFacts(facts: ModelCardFacts, { form, horizons }: RiskRequest): ModelCardFacts {
	const dropped = describeDroppedHorizons(form);
	return {
		...facts,
		task: "survival",
		data: { ...facts.data, label: `${facts.data.label}; ${describeRisks(form, horizons)}` },
		limits: [...facts.limits, ASSUMPTIONS, ...(dropped === undefined ? [] : [dropped])],
	};
}
