/** Collects what the card and the report of a trained model say about its development and its performance. */
import type { CardReporting, ModelCardFacts } from "../../../src/learning/formats/modelCard.ts";
import { informative } from "../../../src/techniques/training/evaluation/metricText.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { qualityFigure } from "../qualityFigure.ts";
import type { LoadedModel } from "../recordedModels.ts";
import { factsOf, type ModelMetrics, shownMetrics } from "../records.ts";
import { describeDevelopment } from "./development.ts";
import { type Audience, presentTestMetrics } from "./evaluations.ts";
import { presentValidations } from "./validations.ts";

export interface Evidence {
	/** The training job, if the node still knows it. */
	readonly job?: Partial<Pick<JobDetail, "answer" | "participants">> | undefined;
	readonly validations: readonly JobDetail[];
}

export function buildReporting(
	{ spec, record }: LoadedModel,
	facts: ModelCardFacts,
	{ validations }: Evidence,
	audience: Audience,
): CardReporting {
	const stored = factsOf(record);
	const metrics = informative(shownMetrics(stored, spec));
	const own = presentTestMetrics(facts, {
		figure: qualityFigure(metrics, spec.data.description.label),
		shown: undefined,
	});
	const { evaluations, omitted } = presentValidations(validations, facts.cost!, audience);
	return {
		...describeDevelopment(spec, stored.participants),
		size: describeSize(metrics, spec.privacy.mechanism !== "none"),
		evaluations: [...own, ...evaluations],
		omitted,
	};
}

function describeSize(
	{ testRecords, countsPersons, tooNoisy }: ModelMetrics,
	hasNoise: boolean,
): string | undefined {
	if (testRecords === undefined || tooNoisy) return undefined;
	const units = countsPersons ? "persons" : "records";
	const lead = "The sample was the registered records. No sample size was calculated by Althing.";
	if (!hasNoise) return `${lead} The test set had ${testRecords.toLocaleString("en")} ${units}.`;
	const count = Number(testRecords.toPrecision(2)).toLocaleString("en");
	return `${lead} The test set had about ${count} ${units}. Exact counts of records and events were not released, because of differential privacy.`;
}
